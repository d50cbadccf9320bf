#include "weir/tier/local_segments.h"

namespace weir::tier {

using replication::PartitionRef;
using storage::SegmentSummary;

Offset settled_end(const replication::Partition& partition) {
  return std::min(partition.last_stable_offset(), partition.log().recovery_point());
}

size_t LocalSegments::count_expired(std::vector<SegmentSummary> segments, Offset below) const {
  // A timestamp in the future must not keep all later segments on the disk.
  for (SegmentSummary& segment : segments) {
    if (segment.written_ms >= 0) segment.largest_timestamp = std::min(segment.largest_timestamp, segment.written_ms);
  }
  const storage::LogOptions options{.retention_ms = config_.local_retention_ms, .retention_bytes = config_.local_retention_bytes};
  return storage::expired_segments(segments, options, kNoOffset, below, env_.clock.wall_ms()).size();
}

Task<Result<void>> LocalSegments::roll_if_due(ReplicaRole role) {
  WEIR_CO_TRY(const PartitionRef partition, role.pin());
  storage::Log& log = partition->log();
  WEIR_CO_TRY(const std::vector<SegmentSummary> segments, co_await log.summarize_segments());
  const SegmentSummary& active = segments.back();
  if (active.size_bytes == 0) co_return Result<void>();
  const MonoTime now = env_.executor.now();
  if (std::exchange(active_base_, active.base_offset) != active.base_offset) active_since_ = now;
  const bool is_old = config_.mode == TierMode::kCopy && now - active_since_ >= config_.roll_interval;
  const bool has_expired = segments.size() == 1 && count_expired(segments, partition->high_watermark()) == 1;
  if (!is_old && !has_expired) co_return Result<void>();
  co_return co_await log.roll();
}

bool LocalSegments::has_reached_copy_lag(const SegmentSummary& segment, int64_t later_bytes) const {
  if (config_.copy_lag_bytes >= 0 && later_bytes >= config_.copy_lag_bytes) return true;
  // A timestamp in the future must not hold back the uploads.
  const TimestampMs now = env_.clock.wall_ms();
  return config_.copy_lag_ms >= 0 && (segment.largest_timestamp > now || segment.largest_timestamp <= now - config_.copy_lag_ms);
}

Task<Result<std::optional<SegmentSummary>>> LocalSegments::next_upload(ReplicaRole role, Offset offset) const {
  WEIR_CO_TRY(const PartitionRef partition, role.pin());
  WEIR_CO_TRY(std::vector<SegmentSummary> segments, co_await partition->log().summarize_segments());
  segments.pop_back();
  const auto next = std::ranges::upper_bound(segments, offset, {}, &SegmentSummary::next_offset);
  if (next == segments.end() || next->next_offset > settled_end(*partition) || offset < partition->log_start_offset())
    co_return std::nullopt;
  if (!has_reached_copy_lag(*next, partition->log().bytes_from(next->next_offset))) co_return std::nullopt;
  co_return *next;
}

Task<Result<Offset>> LocalSegments::expired_end(ReplicaRole role, const Manifest* manifest) {
  WEIR_CO_TRY(const PartitionRef partition, role.pin());
  if (config_.mode != TierMode::kCopy) co_return kNoOffset;
  WEIR_CO_TRY(const std::vector<SegmentSummary> segments, co_await partition->log().summarize_segments());
  Offset below = std::min(settled_end(*partition), segments.back().base_offset);
  if (manifest != nullptr) {
    // After an unclean election, this replica would keep only the objects that it has completely. It needs the rest locally.
    const size_t complete = manifest->index_of(settled_end(*partition));
    below = complete == 0 ? kNoOffset : std::min(below, manifest->segments[complete - 1].end);
  }
  const size_t count = count_expired(segments, below);
  co_return count == 0 ? kNoOffset : segments[count - 1].next_offset;
}

Task<Result<int>> LocalSegments::apply_retention(ReplicaRole role, std::shared_ptr<const Manifest> manifest,
                                                 storage::RetentionHold* hold) {
  WEIR_CO_TRY(const PartitionRef partition, role.pin());
  storage::Log& log = partition->log();
  WEIR_CO_TRY(std::vector<SegmentSummary> segments, co_await log.summarize_segments());
  WEIR_CO_CHECK(role.pin());
  if (hold == nullptr && partition->hold_policy() != nullptr) co_return 0;
  storage::LogOptions options = log.options();
  const Offset start = log.start_offset();
  if (manifest != nullptr && manifest->end() >= log.local_start_offset())
    segments = all_segments(*manifest, start, segments);
  else if (start < log.local_start_offset())
    options.retention_ms = -1;  // the tiered records may have later timestamps than the local ones
  const Offset below = std::min(partition->high_watermark(), segments.back().base_offset);
  std::vector<storage::RetentionRule> rules = storage::expired_segments(segments, options, start, below, env_.clock.wall_ms());
  if (hold != nullptr) rules.resize(hold->limit(segments, rules.size()));
  if (rules.empty()) co_return 0;
  for (const storage::RemovalMessage& message : storage::describe_removal(segments, rules, options, start))
    env_.log.info("log {}: {}", log.path(), message.text);
  WEIR_CO_CHECK(co_await log.advance_start_offset(segments[rules.size() - 1].next_offset, below));
  co_return static_cast<int>(rules.size());
}

}  // namespace weir::tier
