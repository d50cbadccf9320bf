#include "weir/coordinator/lag_metrics.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "weir/base/metric_text.h"

namespace weir::coordinator {
namespace {

constexpr size_t kOffsetsPerSlice = 1000;  // a few hundred microseconds of work

// Records deleted by retention cannot be consumed and do not count as lag.
int64_t lag_of(const replication::PartitionManager& partitions, const std::string& topic, PartitionIndex index, Offset offset) {
  const replication::PartitionRef partition = partitions.find(topic, index);
  if (!partition) return 0;
  return std::max<int64_t>(0, partition->high_watermark() - std::max(offset, partition->log_start_offset()));
}

// The number of records that are not yet completed in a share partition; 0 until it is first read.
int64_t share_lag(const replication::PartitionManager& partitions, const share::ShareCoordinator& states,
                  const std::string& topic, const share::ShareKey& key) {
  const Result<std::shared_ptr<share::ShareStatePartition>> state_partition = states.partition_for(key);
  const share::SavedState* const state = state_partition ? (*state_partition)->find(key) : nullptr;
  if (state == nullptr || state->start == kNoOffset) return 0;
  return std::max<int64_t>(0,
                           lag_of(partitions, topic, key.partition, state->start) - std::max(0, state->delivery_complete_count));
}

size_t add_share_lags(MetricRows& rows, const std::string& group, const share::GroupState& state,
                      const replication::PartitionManager& partitions, const share::ShareCoordinator& states) {
  size_t looked_at = 0;
  for (const auto& [id, topic] : state.initialized) {
    int64_t lag = 0;
    for (const PartitionIndex index : topic.partitions) lag += share_lag(partitions, states, topic.name, {group, id, index});
    rows.add(fmt::format("group=\"{}\",topic=\"{}\"", escaped_label(group), escaped_label(topic.name)), lag);
    looked_at += topic.partitions.size();
  }
  return looked_at;
}

void add_dead_letter_metrics(std::string& text, const std::map<std::string, share::DeadLetterStatus>& groups) {
  const auto label = [](const std::string& group) { return fmt::format("group=\"{}\"", escaped_label(group)); };
  const auto add_counter = [&](std::string_view name, std::string_view help, int64_t share::DeadLetterCounts::* field) {
    MetricRows rows(text, name, "counter", help);
    for (const auto& [group, status] : groups) rows.add(label(group), status.counts.*field);
  };
  add_counter("kafka_server_sharegroupmetrics_deadletterqueuerecordcount_total", "Records written to the dead-letter topic.",
              &share::DeadLetterCounts::records);
  add_counter("kafka_server_sharegroupmetrics_deadletterqueuetotalproducerequests_total",
              "Produce requests to the dead-letter topic.", &share::DeadLetterCounts::requests);
  add_counter("kafka_server_sharegroupmetrics_deadletterqueuefailedproducerequests_total",
              "Failed produce requests to the dead-letter topic.", &share::DeadLetterCounts::failed_requests);
  add_counter("weir_share_dead_letter_omitted_copies_total", "Dead letters whose key and value could not be copied.",
              &share::DeadLetterCounts::omitted_copies);
  MetricRows pending(text, "weir_share_dead_letter_pending_records", "gauge", "Records that wait for the dead-letter topic.");
  for (const auto& [group, status] : groups) pending.add(label(group), status.pending);
  MetricRows errors(text, "weir_share_dead_letter_error", "gauge", "1 while a group cannot write to its dead-letter topic.");
  for (const auto& [group, status] : groups) {
    if (status.error != ErrorCode::kNone) errors.add(fmt::format("{},error=\"{}\"", label(group), name_of(status.error)), 1);
  }
}

}  // namespace

Task<void> add_lag_metrics(std::string& text, runtime::Executor& executor, const GroupCoordinator& groups,
                           const replication::PartitionManager& partitions, const share::ShareCoordinator& states) {
  MetricRows rows(text, "weir_group_lag_records", "gauge", "Consumer lag: retained records past the group's committed offsets.");
  // Look groups up by name, because they can be created or deleted while this task yields.
  std::vector<std::string> names;
  (void)groups.for_each([&](const GroupEntry& entry) { names.push_back(entry.state.id); });
  // The end offsets of partitions on other brokers are unknown here, so the alerting rule computes their lag.
  std::vector<std::pair<std::string, Offset>> remote;
  size_t looked_at = 0;
  for (const std::string& name : names) {
    const Result<const GroupEntry*> entry = groups.find(name);
    if (!entry || *entry == nullptr) continue;
    for (const auto& [topic, offsets] : (*entry)->offsets.topics()) {
      int64_t lag = 0;
      const std::string labels = fmt::format("group=\"{}\",topic=\"{}\"", escaped_label(name), escaped_label(topic));
      for (const auto& [index, committed] : offsets) {
        lag += lag_of(partitions, topic, index, committed.offset);
        if (!partitions.find(topic, index))
          remote.emplace_back(fmt::format("{},partition=\"{}\"", labels, index), committed.offset);
      }
      rows.add(labels, lag);
    }
    looked_at += (*entry)->offsets.count();
    const Result<const share::ShareGroup*> shared = groups.share_groups().find(name);
    if (shared) looked_at += add_share_lags(rows, name, (*shared)->group(), partitions, states);
    if (looked_at < kOffsetsPerSlice) continue;
    looked_at = 0;
    (void)co_await runtime::sleep_until(executor, executor.now() + Duration(1));
  }
  MetricRows offsets(text, "weir_group_remote_offset", "gauge",
                     "Committed offset in a partition that has no replica on this node.");
  for (const auto& [labels, offset] : remote) offsets.add(labels, offset);
}

void add_share_metrics(std::string& text, const share::SharePartitionManager& shares) {
  add_metric(text, "kafka_server_sharesessioncache_sharesessionscount", "gauge", "Number of open share sessions on this broker.",
             shares.sessions());
  const share::AckCounts& counts = shares.ack_counts();
  MetricRows rows(text, "kafka_server_sharegroupmetrics_recordacknowledgements_total", "counter",
                  "Records acknowledged by share consumers, by acknowledgement type.");
  rows.add("acktype=\"accept\"", counts.accepted);
  rows.add("acktype=\"release\"", counts.released);
  rows.add("acktype=\"reject\"", counts.rejected);
  add_dead_letter_metrics(text, shares.dead_letter_status());
}

}  // namespace weir::coordinator
