#include "weir/replication/replication_quota.h"

#include <algorithm>

#include "weir/base/parse_prefix.h"
#include "weir/base/split.h"
#include "weir/replication/followers.h"

namespace weir::replication {
namespace {

// Returns the partition of "partition:broker" if the broker is `self`. The option was validated when it was set.
std::optional<PartitionIndex> throttled_here(std::string_view word, BrokerId self) {
  while (word.starts_with(' ')) word.remove_prefix(1);
  const size_t colon = word.find(':');
  if (colon == std::string_view::npos) return std::nullopt;
  const auto partition = parse_prefix<int32_t>(word.substr(0, colon), -1);
  const auto broker = parse_prefix<int32_t>(word.substr(colon + 1), -1);
  if (partition < 0 || BrokerId(broker) != self) return std::nullopt;
  return PartitionIndex(partition);
}

}  // namespace

void ReplicationQuota::set_throttled_replicas(Uuid topic, std::string_view replicas, BrokerId self) {
  ThrottledPartitions throttled{.all = replicas == "*", .partitions = {}};
  while (!throttled.all && !replicas.empty()) {
    if (const auto partition = throttled_here(take_part(replicas, ','), self)) throttled.partitions.push_back(*partition);
  }
  if (throttled.all || !throttled.partitions.empty()) {
    throttled_[topic] = std::move(throttled);
  } else {
    throttled_.erase(topic);
  }
}

bool ReplicationQuota::is_throttled(const PartitionId& id) const {
  if (throttled_.empty()) return false;
  const auto found = throttled_.find(id.topic_id);
  return found != throttled_.end() &&
         (found->second.all || std::ranges::find(found->second.partitions, id.index) != found->second.partitions.end());
}

void ReplicationQuota::count(const PartitionId& id, size_t bytes, MonoTime now) {
  if (bytes == 0 || !is_throttled(id)) return;
  while (!samples_.empty() && now - samples_.front().began >= rule_.window()) samples_.pop_front();
  if (samples_.empty() || now - samples_.back().began >= rule_.sample_length) samples_.push_back({.began = now});
  samples_.back().bytes += static_cast<double>(bytes);
}

double ReplicationQuota::bytes_per_second(MonoTime now) const {
  double bytes = 0;
  Duration passed = rule_.sample_length;
  for (const Sample& sample : samples_) {
    if (now - sample.began >= rule_.window()) continue;
    bytes += sample.bytes;
    passed = std::max(passed, now - sample.began);
  }
  return bytes / std::chrono::duration<double>(passed).count();
}

bool ReplicationQuota::should_throttle(const PartitionId& id, const metadata::Partition* state, BrokerId replica,
                                       MonoTime now) const {
  if (!is_throttled(id) || (state != nullptr && std::ranges::contains(state->isr, replica))) return false;
  return bytes_per_second(now) > static_cast<double>(rule_.bytes_per_second_max);
}

}  // namespace weir::replication
