// weir mirror verify: reads both clusters as a client, so that the result does not depend on the mirror's own state.
#include <algorithm>

#include <fmt/format.h>

#include "weir/admin/partitions.h"
#include "weir/base/amounts.h"
#include "weir/cli/mirror/batch_reader.h"
#include "weir/cli/mirror/log_comparison.h"
#include "weir/cli/mirror/mirror.h"
#include "weir/codec/json_writer.h"
#include "weir/command/progress.h"
#include "weir/command/text_width.h"
#include "weir/connect/context.h"
#include "weir/http/outbound_dialer.h"
#include "weir/mirror/source.h"

namespace weir::cli {
namespace {

constexpr std::string_view kMirrorVerifyPage = R"(weir mirror verify: compare the copy with the source

usage: weir mirror verify NAME [options]

Reads every batch of the mirrored topics from both clusters, and reports the first difference in each partition.
Producers may keep running. Records that are not copied yet count as lag. In a compacted topic, either cluster may lack
the records that compaction removes.

  --topic TOPIC               compare only this topic; repeatable
  --source-config FILE        client.properties file for the source; required if the mirror's options name a
                              file or an environment variable
  {connection options}
  --json                      print one JSON object

exit codes: 0 no differences, 1 differences or unreadable partitions, 2 usage error

example
  weir mirror verify old
)";

struct MirrorVerifyArgs : MirrorArgs {
  std::vector<std::string> topics;
  std::optional<std::string> source_config;
};

class MirrorVerifier {
 public:
  MirrorVerifier(ClientContext& context, mirror::Source& source) : context_(context), source_(source) {}

  Task<Result<void>> run(const std::vector<admin::MirrorTopicStatus>* topics) {
    const auto listed = co_await source_.cluster().all_topics(admin::within(source_.cluster(), command::kFirstContactTimeout));
    if (!listed) {
      co_return fail(ErrorCode::kUnavailable, fmt::format("cannot read the source: {}\nthis machine must reach its brokers; "
                                                          "--source-config FILE sets the credentials",
                                                          admin::reason_of(listed.error())));
    }
    WEIR_CO_CHECK(source_.check_cluster_id());
    for (const admin::MirrorTopicStatus& topic : *topics) {
      const client::Topic* const original = admin::find_topic(*listed, topic.name);
      if (original == nullptr)
        differences_[{topic.name, PartitionIndex(0)}] = {kNoOffset,
                                                         "the source lacks the topic, or its user may not describe it"};
      else
        WEIR_CO_CHECK(co_await verify_topic(original, topic.partitions.size()));
    }
    progress_.finish();
    co_return Result<void>();
  }

  Result<void> print(const MirrorArgs& args) const {
    if (args.cluster.json)
      print_json(args.name);
    else
      print_text();
    if (differences_.empty()) return {};
    return fail(ErrorCode::kUnavailable, "verification failed for " + counted(differences_.size(), "partition"));
  }

 private:
  static constexpr int kAttemptsMax = 3;  // retention can delete records while they are compared

  Task<Result<void>> verify_topic(const client::Topic* topic, size_t local_partitions) {
    const client::Resource resource{client::ResourceType::kTopic, topic->name};
    WEIR_CO_TRY(const auto configs, co_await context_.admin.describe_configs(resource, context_.patience()));
    const auto policy = std::ranges::find(configs, "cleanup.policy", &client::ConfigEntry::name);
    const bool is_compacted = policy != configs.end() && policy->value.value_or("").contains("compact");
    for (size_t index = 0; index < std::max(topic->partitions.size(), local_partitions); ++index) {
      const client::PartitionKey key{topic->name, PartitionIndex(static_cast<int32_t>(index))};
      ++partitions_;
      if (index >= std::min(topic->partitions.size(), local_partitions)) {
        differences_[key] = {kNoOffset, "only one of the clusters has the partition"};
        continue;
      }
      progress_.show_text(fmt::format("comparing {}-{}", topic->name, index), context_.env.executor.now());
      Result<void> done;
      for (int attempt = 0; attempt < kAttemptsMax; ++attempt) {
        done = co_await verify_partition(key, is_compacted);
        if (done || done.error().code() != ErrorCode::kOffsetOutOfRange) break;
      }
      if (!done) differences_[key] = {kNoOffset, "cannot be compared: " + admin::reason_of(done.error())};
    }
    co_return Result<void>();
  }

  Task<Result<Offset>> offset_of(client::Cluster* cluster, client::PartitionKey key, int64_t which) {
    client::Admin asking(*cluster);
    WEIR_CO_TRY(const auto offsets, co_await asking.list_offsets(key.topic, {key.index}, which, context_.patience()));
    co_return offsets.at(0).offset;
  }

  Task<Result<void>> verify_partition(client::PartitionKey key, bool is_compacted) {
    // In this order, no offset of a correct copy is above the source's.
    WEIR_CO_TRY(const Offset local_start, co_await offset_of(&context_.cluster, key, client::kEarliest));
    WEIR_CO_TRY(const Offset local_end, co_await offset_of(&context_.cluster, key, client::kLatest));
    WEIR_CO_TRY(const Offset start, co_await offset_of(&source_.cluster(), key, client::kEarliest));
    WEIR_CO_TRY(const Offset source_end, co_await offset_of(&source_.cluster(), key, client::kLatest));
    BatchReader source(source_.cluster(), key, std::max(start, local_start));
    BatchReader copy(context_.cluster, key, std::max(start, local_start));
    LogComparison comparison(is_compacted);
    while (!comparison.has_failed()) {
      WEIR_CO_TRY(const record::BatchView* original, co_await source.peek(std::min(local_end, source_end)));
      WEIR_CO_TRY(const record::BatchView* copied, co_await copy.peek(local_end));
      if (original == nullptr && copied == nullptr) break;
      if (original != nullptr && copied != nullptr && original->base_offset() != copied->base_offset())
        (original->base_offset() < copied->base_offset() ? copied : original) = nullptr;
      WEIR_CO_CHECK(comparison.add(original, copied));
      if (original != nullptr) source.pop();
      if (copied != nullptr) copy.pop();
    }
    if (!comparison.has_failed() && comparison.has_unmatched())
      WEIR_CO_CHECK(co_await read_later_batches(key, &source, &comparison));
    if (local_start > start)
      differences_[key] = {start, fmt::format("the records before offset {} are missing from the copy; the later ones are equal",
                                              local_start.value())};
    if (local_end > source_end) differences_[key] = {source_end, "the copy is longer than the source"};
    if (const std::optional<LogDifference> difference = comparison.difference()) differences_[key] = *difference;
    counts_.batches += comparison.counts().batches;
    counts_.records += comparison.counts().records;
    counts_.compacted_records += comparison.counts().compacted_records;
    lag_ += std::max<int64_t>(0, source_end - local_end);
    co_return Result<void>();
  }

  Task<Result<void>> read_later_batches(client::PartitionKey key, BatchReader* source, LogComparison* comparison) {
    WEIR_CO_TRY(const Offset end, co_await offset_of(&source_.cluster(), key, client::kLatest));
    for (; comparison->has_unmatched(); source->pop()) {
      WEIR_CO_TRY(const record::BatchView* const batch, co_await source->peek(end));
      if (batch == nullptr) break;
      WEIR_CO_CHECK(comparison->add_later(*batch));
    }
    co_return Result<void>();
  }

  void print_text() const {
    for (const auto& [key, one] : differences_) {
      fmt::print("{}-{}{}: {}\n", key.topic, key.index.value(),
                 one.offset == kNoOffset ? "" : fmt::format(", offset {}", one.offset.value()), command::printable(one.what));
    }
    fmt::print("compared {} in {}: {}, lag {}\n", counted(counts_.records, "record"), counted(partitions_, "partition"),
               differences_.empty() ? "no differences" : counted(differences_.size(), "difference"), mirror_lag_text(lag_));
    if (counts_.compacted_records > 0 && differences_.empty())
      fmt::print("compaction has removed {} from only one of the clusters\n", counted(counts_.compacted_records, "record"));
  }

  void print_json(const std::string& name) const {
    codec::JsonWriter json;
    json.begin_object().field("name", name).field("partitions", partitions_).field("batches", counts_.batches);
    json.field("records", counts_.records).field("compacted_records", counts_.compacted_records).field("lag", lag_);
    json.key("differences").begin_array();
    for (const auto& [key, one] : differences_) {
      json.begin_object().field("topic", key.topic).field("partition", key.index);
      json.field("offset", one.offset == kNoOffset ? std::nullopt : std::optional(one.offset))
          .field("what", one.what)
          .end_object();
    }
    fmt::print("{}", json.end_array().end_object().take_line());
  }

  ClientContext& context_;
  mirror::Source& source_;
  command::Progress progress_;
  std::map<client::PartitionKey, LogDifference> differences_;
  ComparedCounts counts_;
  uint64_t partitions_ = 0;
  int64_t lag_ = 0;
};

Task<Result<void>> verify_mirror(ClientContext& context, MirrorVerifyArgs args) {
  WEIR_CO_TRY(admin::MirrorStatus status, co_await find_mirror(context, args.name));
  std::erase_if(status.topics, [&](const admin::MirrorTopicStatus& topic) {
    return topic.phase == MirrorPhase::kPromoted || (!args.topics.empty() && !std::ranges::contains(args.topics, topic.name));
  });
  for (const std::string& name : args.topics) {
    if (std::ranges::count(status.topics, name, &admin::MirrorTopicStatus::name) == 0)
      co_return fail(ErrorCode::kResourceNotFound, fmt::format("mirror \"{}\" does not copy topic \"{}\"", args.name, name));
  }
  if (status.topics.empty())
    co_return fail(ErrorCode::kResourceNotFound,
                   fmt::format("mirror \"{}\" has no topics to verify; promoted topics are not compared", args.name));
  // The cluster chooses the address, so it must not also choose which of this machine's secrets are sent there.
  connect::AccessOptions allowed;
  if (args.source_config) {
    WEIR_CO_TRY(status.definition.source_config, read_source_config(*args.source_config));
    allowed = {.secret_paths = {"/"}, .secret_variables = {"*"}};
  }
  WEIR_CO_TRY(const http::OutboundRules rules, http::OutboundRules::parse("public,private,loopback"));
  connect::Context access(context.plain == nullptr ? context.env : *context.plain, rules, std::move(allowed));
  mirror::SourceFactory factory(access);
  const Result<std::unique_ptr<mirror::Source>> source = co_await factory.open(status.definition);
  if (!source && !args.source_config && source.error().code() == ErrorCode::kPermissionDenied) {
    co_return fail(ErrorCode::kInvalidArgument,
                   fmt::format("--source-config is required, because the mirror's options name a file or an environment "
                               "variable\npass a client.properties file for {}",
                               command::printable(status.definition.bootstrap)));
  }
  if (!source)
    co_return fail(ErrorCode::kUnavailable,
                   source.error().message() + "\npass this machine's options for the source with --source-config FILE");
  MirrorVerifier verifier(context, **source);
  const Result<void> done = co_await verifier.run(&status.topics);
  co_await (*source)->cluster().shut_down();
  co_return done ? verifier.print(args) : done;
}

void declare_mirror_verify(command::OptionList& options, MirrorVerifyArgs& args) {
  declare_mirror(options, args);
  options.texts("--topic", args.topics);
  options.text("--source-config", args.source_config);
}

}  // namespace

extern constinit const command::Command kMirrorVerifyCommand{"mirror verify", kMirrorVerifyPage,
                                                             &command::with_cluster<declare_mirror_verify, verify_mirror>};

}  // namespace weir::cli
