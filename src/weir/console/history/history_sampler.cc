#include "weir/console/history/history_sampler.h"

#include <utility>

#include "weir/base/sink_id.h"
#include "weir/console/history/history_values.h"

namespace weir::console {
namespace {

void add_if_known(int64_t& sum, int64_t value) {
  sum = sum < 0 || value < 0 || value > INT64_MAX - sum ? HistorySeries::kUnknown : sum + value;
}

}  // namespace

void HistorySampler::add_topics(const std::vector<client::TopicPtr>& topics, const admin::PartitionOffsets& ends,
                                HistoryValues& values) {
  for (const client::TopicPtr& topic : topics) {
    if (topic->is_internal) continue;
    if (positions_.size() == kTopicsMax) {
      is_truncated_ = true;
      values[{HistorySeries::kProduced}] = HistorySeries::kUnknown;
      return;
    }
    Position& position = positions_[{HistorySeries::kProduced, topic->name}] = {topic->id};
    for (const client::Partition& partition : topic->partitions) {
      const auto end = ends.find({topic->name, partition.index});
      add_if_known(position.sum, end == ends.end() ? HistorySeries::kUnknown : end->second.offset.value());
    }
  }
}

void HistorySampler::add_groups(const admin::GroupsSnapshot& snapshot, HistoryValues& values) {
  using enum HistorySeries::Measure;
  const size_t positions_max = positions_.size() + kSubscriptionsMax;
  bool is_complete = snapshot.warnings.empty();
  for (const admin::Group& group : snapshot.groups) {
    if (is_sink_id(group.name)) continue;  // it consumes nothing
    if (positions_.size() >= positions_max) {
      is_truncated_ = true;
      is_complete = false;
      break;
    }
    // Under `weir sql run`, the history is that of the groups which its user may describe.
    const bool is_denied = group.error && group.error->code() == ErrorCode::kGroupAuthorizationFailed;
    is_complete = is_complete && (group.has_offsets || is_denied);
    for (const auto& [key, partition] : group.partitions) {
      if (!partition.committed && !admin::is_uncommitted(partition)) continue;
      Position& position = positions_[{kConsumed, key.topic, group.name}];
      position.topic_id = admin::find_topic(snapshot.topics, key.topic)->id;
      add_history_value(kLag, values[{kLag, key.topic, group.name}], partition.lag.value_or(HistorySeries::kUnknown));
      add_history_value(kLagMs, values[{kLagMs, key.topic, group.name}], partition.lag_ms.value_or(HistorySeries::kUnknown));
      if (!partition.committed) continue;
      ++position.committed_partitions;
      add_if_known(position.sum, partition.committed->value());
    }
  }
  if (is_complete) return;
  for (const HistorySeries::Measure measure : {kConsumed, kLag, kLagMs}) values[{measure}] = HistorySeries::kUnknown;
}

HistoryValues HistorySampler::sample(const admin::GroupsSnapshot& snapshot, const admin::PartitionOffsets& ends) {
  const std::map<HistorySeries, Position> previous = std::exchange(positions_, {});
  const bool was_truncated = std::exchange(is_truncated_, false);
  const bool knew_all_topics = std::exchange(has_sample_, true) && !was_truncated;
  HistoryValues values;
  add_topics(snapshot.topics, ends, values);
  add_groups(snapshot, values);
  for (const auto& [series, position] : positions_) {
    if (series.measure == HistorySeries::kConsumed && position.committed_partitions == 0) continue;
    // A new topic starts at 0, but a group may start at any offset.
    int64_t start = knew_all_topics && series.measure == HistorySeries::kProduced ? 0 : HistorySeries::kUnknown;
    const auto before = previous.find(series);
    if (before != previous.end() && before->second.topic_id == position.topic_id &&
        before->second.committed_partitions == position.committed_partitions)
      start = before->second.sum;
    values[series] = start < 0 || position.sum < start ? HistorySeries::kUnknown : position.sum - start;
  }
  return values;
}

}  // namespace weir::console
