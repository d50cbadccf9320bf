#include "weir/replication/replication_quota.h"

#include <algorithm>
#include <charconv>

#include "weir/replication/followers.h"

namespace weir::replication {
namespace {

// The partition of "partition:broker", when that broker is `self`. The option was checked when it was set.
std::optional<PartitionIndex> throttled_here(std::string_view word, BrokerId self) {
  while (word.starts_with(' ')) word.remove_prefix(1);
  const size_t colon = word.find(':');
  if (colon == std::string_view::npos) return std::nullopt;
  int32_t partition = -1;
  int32_t broker = -1;
  std::from_chars(word.data(), word.data() + colon, partition);
  std::from_chars(word.data() + colon + 1, word.data() + word.size(), broker);
  if (partition < 0 || BrokerId(broker) != self) return std::nullopt;
  return PartitionIndex(partition);
}

}  // namespace

void CopyThrottle::mark(Uuid topic, std::string_view replicas, BrokerId self) {
  Marked marked{.all = replicas == "*", .partitions = {}};
  while (!marked.all && !replicas.empty()) {
    const size_t comma = std::min(replicas.find(','), replicas.size());
    if (const auto partition = throttled_here(replicas.substr(0, comma), self)) marked.partitions.push_back(*partition);
    replicas.remove_prefix(std::min(comma + 1, replicas.size()));
  }
  if (marked.all || !marked.partitions.empty()) {
    marked_[topic] = std::move(marked);
  } else {
    marked_.erase(topic);
  }
}

bool CopyThrottle::is_marked(const PartitionId& id) const {
  if (marked_.empty()) return false;
  const auto found = marked_.find(id.topic_id);
  return found != marked_.end() &&
         (found->second.all || std::ranges::find(found->second.partitions, id.index) != found->second.partitions.end());
}

void CopyThrottle::count(const PartitionId& id, size_t bytes, MonoTime now) {
  if (bytes == 0 || !is_marked(id)) return;
  while (!samples_.empty() && now - samples_.front().began >= rule_.window()) samples_.pop_front();
  if (samples_.empty() || now - samples_.back().began >= rule_.sample_length) samples_.push_back({.began = now});
  samples_.back().bytes += static_cast<double>(bytes);
}

double CopyThrottle::bytes_per_second(MonoTime now) const {
  double bytes = 0;
  Duration passed = rule_.sample_length;
  for (const Sample& sample : samples_) {
    if (now - sample.began >= rule_.window()) continue;
    bytes += sample.bytes;
    passed = std::max(passed, now - sample.began);
  }
  return bytes / std::chrono::duration<double>(passed).count();
}

bool CopyThrottle::holds_back(const PartitionId& id, const metadata::Partition* state, BrokerId replica, MonoTime now) const {
  if (!is_marked(id) || (state != nullptr && is_among(state->isr, replica))) return false;
  return bytes_per_second(now) > static_cast<double>(rule_.bytes_per_second_max);
}

}  // namespace weir::replication
