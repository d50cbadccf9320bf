#include "weir/connect/source_topics.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/base/sql_state.h"
#include "weir/client/consumer.h"
#include "weir/codec/json_writer.h"
#include "weir/connect/stored_json.h"

namespace weir::connect {
namespace {

constexpr Duration kSourceScanStallMax = 90s;  // longer than a transaction of a source can stay open
constexpr Duration kSourceScanPoll = 10ms;     // a poll does not return for transaction markers

class LastValue final : public CommittedRecords::Visitor {
 public:
  void on_record(std::string_view, std::optional<std::string_view> value) override {
    if (value || !skips_tombstones) last = value;
  }
  bool skips_tombstones = false;
  std::optional<std::string> last;
};

// Visits the records of one partition from `begin` until at least `end`.
Task<Result<void>> scan_offsets(client::Cluster* cluster, std::string topic, PartitionIndex partition, Offset begin, Offset end,
                                CommittedRecords::Visitor* visitor, client::Patience patience) {
  runtime::Executor& executor = cluster->environment().executor;
  client::Consumer consumer(*cluster, {.read_committed = true, .passes_gaps = true});
  consumer.assign(topic, partition, {.kind = client::Start::Kind::kOffset, .value = begin.value()});
  Result<void> outcome;
  for (MonoTime progressed = executor.now(); outcome && begin < end;) {
    const MonoTime now = executor.now();
    const auto batch = co_await consumer.poll({Deadline::at(now + kSourceScanPoll), patience.stop});
    if (!batch) outcome = fail(batch.error());
    for (size_t i = 0; batch && *batch && i < (*batch)->records.size(); ++i) {
      const record::Record& one = (*batch)->records[i];
      visitor->on_record(one.key ? as_text(*one.key) : "", one.value ? std::optional(as_text(*one.value)) : std::nullopt);
    }
    const Offset position = consumer.position(topic, partition).value_or(begin);
    if (std::exchange(begin, position) < position) progressed = now;
    if (outcome && begin < end && (now > progressed + kSourceScanStallMax || now > patience.deadline.when))
      outcome = fail(ErrorCode::kDeadlineExceeded, fmt::format("timed out reading topic \"{}\"", topic));
  }
  co_await consumer.close();
  co_return outcome;
}

// Reads ever longer tails of partition 0. Markers and aborted records can follow the last value.
Task<Result<void>> find_last_value(client::Cluster* cluster, std::string topic, Offset end, LastValue* found,
                                   client::Patience patience) {
  constexpr int64_t kGrowth = 64;
  for (int64_t count = kGrowth, begin = end.value(); begin > 0 && !found->last; count *= kGrowth) {
    begin = std::max<int64_t>(end.value() - count, 0);
    WEIR_CO_CHECK(co_await scan_offsets(cluster, topic, PartitionIndex(0), Offset(begin), end, found, patience));
  }
  co_return Result<void>();
}

bool is_event_of_source(std::string_view value, std::string_view source) {
  StoredJson event(value);
  const codec::JsonValue* const origin = event["source"];
  return origin != nullptr && event.text(origin->field("connector")) == "weir" && event.text(origin->field("name")) == source;
}

}  // namespace

std::string checkpoint_topic_of(std::string_view source) { return std::string(streams::kCheckpointTopicPrefix).append(source); }

std::string text_of(const Checkpoint& checkpoint) {
  codec::JsonWriter json;
  json.begin_object().field("connector", checkpoint.connector).field("writer", checkpoint.writer);
  json.key("topics").array(checkpoint.topics);
  if (checkpoint.cut) json.field("cut", streams::cut_text(*checkpoint.cut)).field("past_cut", checkpoint.is_past_cut);
  return json.end_object().take_line() + checkpoint.position;
}

Result<Checkpoint> parse_checkpoint(std::string_view text) {
  const size_t line_end = text.find('\n');
  StoredJson head(text.substr(0, line_end));
  Checkpoint checkpoint{head.text(head["connector"]), head.text(head["writer"]), head.texts(head["topics"]), {}};
  if (head["cut"] != nullptr) {
    checkpoint.is_past_cut = head.flag(head["past_cut"]);
    checkpoint.cut = streams::cut_of_checkpoint(text).value_or(std::nullopt);
  }
  if (line_end == std::string_view::npos || !head.is_valid() || (head["cut"] != nullptr && !checkpoint.cut))
    return fail(ErrorCode::kMalformedFile,
                "its last record is not a checkpoint; to start over, drop the source or delete the topic");
  checkpoint.position = text.substr(line_end + 1);
  return checkpoint;
}

Task<Result<std::optional<Checkpoint>>> read_checkpoint(client::Cluster* cluster, std::string source, std::string connector,
                                                        client::Isolation end, client::Patience patience) {
  const std::string topic = checkpoint_topic_of(source);
  WEIR_CO_TRY(const std::vector<client::TopicPtr> existing, co_await cluster->refresh({topic}, patience));
  // The holder has created the topic, so this is a broker with stale metadata.
  if (existing.empty() && end == client::Isolation::kReadUncommitted) co_return fail(ErrorCode::kUnknownTopicOrPartition, topic);
  if (existing.empty()) co_return std::nullopt;
  client::Admin admin(*cluster);
  WEIR_CO_TRY(const auto ends, co_await admin.list_offsets(topic, {PartitionIndex(0)}, client::kLatest, patience, end));
  WEIR_ASSERT(ends.size() == 1, ends.size());
  LastValue found;
  WEIR_CO_CHECK(co_await find_last_value(cluster, topic, ends.front().offset, &found, patience));
  if (!found.last) co_return std::nullopt;
  Result<Checkpoint> checkpoint = parse_checkpoint(*found.last);
  if (!checkpoint) co_return fail(checkpoint.error().within(fmt::format("topic \"{}\"", topic)));
  if (checkpoint->connector != connector) co_return std::nullopt;
  co_return std::move(*checkpoint);
}

Task<Result<void>> scan_topic(client::Cluster* cluster, std::string topic, CommittedRecords::Visitor* visitor,
                              runtime::StopToken stop) {
  const client::Patience patience{Deadline::at(cluster->environment().executor.now() + kSourceScanStallMax), stop};
  client::Admin admin(*cluster);
  WEIR_CO_TRY(const auto ends, co_await admin.list_offsets(topic, {}, client::kLatest, patience));
  for (const client::PartitionOffset& end : ends)
    WEIR_CO_CHECK(
        co_await scan_offsets(cluster, topic, end.partition, Offset(0), end.offset, visitor, {Deadline::never(), stop}));
  co_return Result<void>();
}

Task<Result<void>> create_source_topics(client::Cluster* cluster, std::string source, const std::vector<SourceTable>* tables,
                                        client::Patience patience) {
  const bool has_cuts = std::ranges::any_of(*tables, [](const SourceTable& table) { return !table.key.empty(); });
  // Small segments, because the active segment is never compacted. An alert that was paused needs the cuts of the last hour.
  std::vector<client::NewTopic> wanted{{.name = checkpoint_topic_of(source),
                                        .partitions = 1,
                                        .configs = {{"cleanup.policy", "compact"},
                                                    {"segment.bytes", "8388608"},
                                                    {"delete.retention.ms", "600000"},
                                                    {"min.compaction.lag.ms", has_cuts ? "3600000" : "0"},
                                                    {"max.message.bytes", "8388608"}}}};
  for (const SourceTable& table : *tables) {
    wanted.push_back(
        {.name = table.topic, .partitions = 1, .configs = {{"max.message.bytes", std::to_string(kSourceRecordBytesMax)}}});
    if (!table.key.empty()) wanted.back().configs.emplace_back("cleanup.policy", "compact");
  }
  std::vector<std::string> names;
  for (const client::NewTopic& topic : wanted) names.push_back(topic.name);
  WEIR_CO_TRY(const std::vector<client::TopicPtr> existing, co_await cluster->refresh(std::move(names), patience));
  client::Admin admin(*cluster);
  for (const client::NewTopic& topic : wanted) {
    if (std::ranges::any_of(existing, [&](const client::TopicPtr& one) { return one->name == topic.name; })) continue;
    const Result<client::CreatedTopic> made = co_await admin.create_topic(topic, false, patience);
    if (!made && made.error().code() != ErrorCode::kTopicAlreadyExists)
      co_return fail(made.error().within(fmt::format("cannot create topic \"{}\"", topic.name)));
  }
  co_return Result<void>();
}

Task<Result<bool>> has_foreign_records(const Context* context, client::Cluster* cluster, std::string source, std::string topic,
                                       const std::optional<Checkpoint>* checkpoint, client::Patience patience) {
  WEIR_CO_TRY(const std::vector<client::TopicPtr> existing, co_await cluster->refresh({topic}, patience));
  if (existing.empty() || (*checkpoint && std::ranges::contains((*checkpoint)->topics, existing.front()->id.text())))
    co_return false;
  client::Admin admin(*cluster);
  WEIR_CO_TRY(const auto ends, co_await admin.list_offsets(topic, {}, client::kLatest, patience));
  if (std::ranges::none_of(ends, [](const client::PartitionOffset& end) { return end.offset.value() > 0; })) co_return false;
  const auto has_topic = [&](const Recovery& recovery) { return recovery.find_topic(existing.front()->id) != nullptr; };
  if (ends.size() > 1 || std::ranges::none_of(context->recoveries(), has_topic)) co_return true;
  LastValue found;
  found.skips_tombstones = true;
  WEIR_CO_CHECK(co_await find_last_value(cluster, topic, ends.front().offset, &found, patience));
  co_return found.last && !is_event_of_source(*found.last, source);
}

Error foreign_records_error(std::string_view topic) {
  return {SqlState::kObjectNotInPrerequisiteState,
          fmt::format("topic \"{0}\" has records that this source did not write, which would appear as rows; to delete it, run: "
                      "weir topic delete {0}",
                      topic)};
}

}  // namespace weir::connect
