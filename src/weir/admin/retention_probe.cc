#include "weir/admin/checks.h"

#include <map>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "weir/admin/replica_storage.h"
#include "weir/base/retention_readers.h"
#include "weir/base/sink_id.h"

namespace weir::admin {
namespace {

constexpr size_t kRetentionFailuresMax = 3;  // each may take kRetentionRequestTimeout
constexpr Duration kRetentionRequestTimeout = 5s;

class RetentionProbe {
 public:
  RetentionProbe(client::Cluster& cluster, std::vector<TopicReader> readers, runtime::StopToken stop)
      : cluster_(cluster), admin_(cluster), readers_(std::move(readers)), stop_(std::move(stop)) {}

  Task<Findings> run(std::vector<client::TopicPtr> topics) {
    std::map<std::string, std::vector<const TopicReader*>> by_topic;
    for (const TopicReader& reader : readers_) by_topic[reader.topic].push_back(&reader);
    for (const client::TopicPtr& topic : topics) {
      const auto readers = by_topic.find(topic->name);
      if (readers == by_topic.end() || has_given_up()) continue;
      const Result<void> checked = co_await check_topic(topic, readers->second);
      if (!checked) note_failure(fmt::format("topic {}", topic->name), checked.error());
    }
    if (failures_ >= kRetentionFailuresMax) {
      findings_.push_back(not_checked("cluster", fmt::format("the retention check ended after {} failures", failures_)));
    }
    if (findings_.empty() && !has_given_up())
      findings_.push_back({Severity::kOk, "cluster", "retention is not about to overtake a consumer group or view", ""});
    co_return std::move(findings_);
  }

 private:
  client::Patience patience() const {
    return {Deadline::at(cluster_.environment().executor.now() + kRetentionRequestTimeout), stop_};
  }
  bool has_given_up() const { return failures_ >= kRetentionFailuresMax || stop_.stop_requested(); }
  void note_failure(std::string about, const Error& error) {
    ++failures_;
    findings_.push_back(
        not_checked(std::move(about), fmt::format("cannot compare consumer offsets with retention: {}", error.describe())));
  }

  Task<Result<void>> check_topic(client::TopicPtr topic, std::vector<const TopicReader*> readers) {
    const client::Resource resource{client::ResourceType::kTopic, topic->name};
    WEIR_CO_TRY(const auto entries, co_await admin_.describe_configs(resource, patience()));
    const Options options = options_of(entries);
    const RetentionReaders held(option_of(options, kRetentionReadersOption));
    std::map<bool, RetainedTopic> described;  // by whether retention waits for the reader
    for (const TopicReader* const reader : readers) {
      const bool is_held = held.covers(reader->group);
      if (!described.contains(is_held)) {
        RetainedTopic limits = is_held ? hold_limits(options) : retention_limits(options);
        WEIR_CO_TRY(RetainedTopic retained, co_await describe(topic, std::move(limits)));
        described.emplace(is_held, std::move(retained));
      }
      check_retention(*reader, described.at(is_held), findings_);
    }
    co_return Result<void>();
  }

  // Partitions without a leader are left out; another check reports them.
  Task<Result<RetainedTopic>> describe(client::TopicPtr topic, RetainedTopic retained) {
    std::vector<PartitionIndex> led;
    for (const client::Partition& partition : topic->partitions) {
      if (partition.leader != kNoBroker) led.push_back(partition.index);
    }
    if (led.empty()) co_return retained;
    WEIR_CO_TRY(const auto starts, co_await admin_.list_offsets(topic->name, led, client::kEarliest, patience()));
    WEIR_CO_TRY(const auto ends, co_await admin_.list_offsets(topic->name, led, client::kLatest, patience()));
    for (const client::PartitionOffset& one : starts) retained.partitions[one.partition].start = one.offset;
    for (const client::PartitionOffset& one : ends) retained.partitions[one.partition].end = one.offset;
    const TimestampMs now = cluster_.environment().clock.wall_ms();
    if (retained.retention_ms >= 0 && retained.retention_ms < now) {
      const TimestampMs cutoff = now - retained.retention_ms * kRetentionWarningPercent / 100;
      WEIR_CO_TRY(const auto recent, co_await admin_.list_offsets(topic->name, led, cutoff, patience()));
      for (const client::PartitionOffset& one : recent) {
        RetainedPartition& partition = retained.partitions[one.partition];
        partition.first_recent = one.offset < Offset(0) ? partition.end : one.offset;
      }
    }
    if (retained.retention_bytes >= 0) WEIR_CO_CHECK(co_await add_sizes(topic, &retained));
    co_return retained;
  }

  Task<Result<void>> add_sizes(client::TopicPtr topic, RetainedTopic* retained) {
    const TopicStorage storage = co_await read_topic_storage(&cluster_, std::move(topic), patience());
    if (storage.error) co_return fail(*storage.error);
    for (const auto& [index, replica] : storage.leaders) {
      const std::optional<int64_t> bytes = replica.retained_bytes();
      if (!bytes) co_return fail(ErrorCode::kKafkaStorageError, "the size of its tiered records is unknown");
      retained->partitions[index].bytes = *bytes;
    }
    co_return Result<void>();
  }

  client::Cluster& cluster_;
  client::Admin admin_;
  std::vector<TopicReader> readers_;
  runtime::StopToken stop_;
  Findings findings_;
  size_t failures_ = 0;
};

}  // namespace

Task<Findings> check_cluster_retention(client::Cluster* cluster, const GroupsSnapshot* groups, std::vector<TopicReader> readers,
                                       runtime::StopToken stop) {
  for (const Group& group : groups->groups) {
    if (group.type == "share" || is_sink_id(group.name) || is_sql_reader_group(group.name)) continue;
    const std::string about = "group " + group.name;
    for (const auto& [key, partition] : group.partitions) {
      if (!partition.committed || !partition.end || *partition.committed >= *partition.end) continue;
      if (partition.has_nothing_to_read && partition.committed >= partition.start) continue;
      if (readers.empty() || readers.back().about != about || readers.back().topic != key.topic)
        readers.push_back({.is_group = true, .about = about, .topic = key.topic, .next = {}, .group = group.name});
      readers.back().next[key.index] = *partition.committed;
    }
  }
  RetentionProbe probe(*cluster, std::move(readers), std::move(stop));
  co_return co_await probe.run(groups->topics);
}

}  // namespace weir::admin
