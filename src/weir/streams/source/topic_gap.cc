#include "weir/streams/source/topic_gap.h"

#include <algorithm>
#include <string_view>

#include <fmt/format.h>

namespace weir::streams {
namespace {

constexpr size_t kGapPartitionsNamedMax = 3;

TopicGap whole_topic_gap(TopicGap::Cause cause, const TopicBounds& topic, std::string_view what) {
  TopicGap gap{.cause = cause, .description = fmt::format("topic \"{}\" {}", topic.name, what)};
  for (const auto& [partition, bounds] : topic.partitions) gap.next[partition] = {bounds.start, kNoLeaderEpoch};
  return gap;
}

// The last position that the log shares with a reader at `position`.
LogPosition shared_position(LogPosition position, const PartitionBounds& bounds) {
  if (bounds.epoch_end.next != kNoOffset) return {std::min(position.next, bounds.epoch_end.next), bounds.epoch_end.epoch};
  return bounds.end < position.next ? LogPosition{bounds.end, kNoLeaderEpoch} : position;
}

}  // namespace

std::optional<TopicGap> gap_between(Uuid id, const LogPositions& positions, const TopicBounds& topic) {
  using Cause = TopicGap::Cause;
  if (!id.is_zero() && !topic.id.is_zero() && id != topic.id)
    return whole_topic_gap(Cause::kRecreated, topic, "was deleted and recreated");
  TopicGap gap;
  for (const auto& [partition, position] : positions) {
    const auto found = topic.partitions.find(partition);
    if (found == topic.partitions.end())
      return whole_topic_gap(Cause::kRestored, topic, fmt::format("no longer has partition {}", partition));
    const PartitionBounds& bounds = found->second;
    if (bounds.leader_epoch != kNoLeaderEpoch && bounds.leader_epoch < position.epoch)
      return whole_topic_gap(Cause::kRestored, topic, "was restored to an earlier state");
    const LogPosition shared = shared_position(position, bounds);
    std::string what;
    if (position.next < bounds.start) {
      what = fmt::format("offsets {} to {} were deleted before they were read", position.next, bounds.start.value() - 1);
    } else if (shared != position) {
      gap.cause = Cause::kTruncated;
      what = shared.next < position.next ? fmt::format("the log was truncated from offset {} to {}", position.next, shared.next)
                                         : fmt::format("the log was truncated before offset {}", position.next);
    } else {
      continue;
    }
    gap.next[partition] = shared.next <= bounds.start ? LogPosition{bounds.start, kNoLeaderEpoch} : shared;
    if (gap.next.size() > kGapPartitionsNamedMax) continue;
    gap.description += gap.next.size() == 1 ? fmt::format("topic \"{}\", ", topic.name) : "; ";
    gap.description += fmt::format("partition {}: {}", partition, what);
  }
  if (gap.next.empty()) return std::nullopt;
  if (gap.next.size() > kGapPartitionsNamedMax)
    gap.description += fmt::format("; and {} more", gap.next.size() - kGapPartitionsNamedMax);
  return gap;
}

}  // namespace weir::streams
