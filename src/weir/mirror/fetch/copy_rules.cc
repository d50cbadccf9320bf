#include "weir/mirror/fetch/copy_rules.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/record/batches.h"

namespace weir::mirror {

Result<void> split_batches(ByteView records, std::vector<record::BatchView>& batches) {
  for (record::Batches rest(records);;) {
    WEIR_TRY(const std::optional<record::AnyBatch> batch, rest.next());
    if (!batch || (batch->v2() == nullptr && !batches.empty())) return {};
    if (batch->v2() == nullptr) {
      return fail(
          ErrorCode::kUnsupportedForMessageFormat,
          fmt::format("offset {} has message format {}, which cannot be mirrored; delete these records, or use MirrorMaker",
                      batch->last_offset(), batch->magic()));
    }
    batches.push_back(*batch->v2());
  }
}

bool has_removed_records(std::span<const record::BatchView> batches, Offset from) {
  int64_t records = 0;
  for (const record::BatchView& batch : batches) records += batch.record_count();
  return !batches.empty() && records < batches.back().next_offset() - from;
}

bool is_past_retention(RetentionLimits limits, TimestampMs newest, int64_t later_bytes, TimestampMs now) {
  // A truncation can leave a log slightly below its limit.
  if (limits.bytes >= 0 && later_bytes >= limits.bytes - limits.bytes / 10) return true;
  return limits.ms >= 0 && newest >= 0 && now - newest > limits.ms;
}

void Completeness::on_empty(TimestampMs now) {
  complete_at_ = progress_at_ = now;
  is_first_pass_ = true;
}

void Completeness::on_progress(Offset local_end, Offset source_end, TimestampMs time) {
  is_first_pass_ = would_repeat(time) && local_end < source_end;
  progress_at_ = time;
  if (local_end < target_) return;
  complete_at_ = local_end >= source_end ? time : target_ == kNoOffset ? complete_at_ : target_at_;
  target_ = source_end;
  target_at_ = time;
}

bool Completeness::is_overdue(int64_t retention_ms, TimestampMs now) const {
  constexpr int64_t kClockSkewMsMax = 60'000;
  return now - complete_at_ >= retention_ms || complete_at_ - now > kClockSkewMsMax;
}

bool Completeness::would_repeat(TimestampMs now) const {
  constexpr int64_t kInterruptionMs = 60'000;
  return is_first_pass_ && now - progress_at_ < kInterruptionMs;
}

void Confirmations::add(End source, Offset local_end) {
  reached_ = reached(local_end);
  if (local_end >= target_.offset || source.offset <= target_.offset) target_ = source;
}

void FetchThrottle::set_rate(int64_t bytes_per_second) {
  if (std::exchange(rate_, bytes_per_second) != bytes_per_second) ready_at_ = {};
}

int32_t FetchThrottle::response_bytes() const {
  constexpr int64_t kResponsesPerSecond = 4;
  return rate_ <= 0 ? kResponseBytesMax
                    : static_cast<int32_t>(std::clamp<int64_t>(rate_ / kResponsesPerSecond, 1, kResponseBytesMax));
}

void FetchThrottle::count(size_t bytes, MonoTime requested_at) {
  if (rate_ > 0) ready_at_ = std::max(ready_at_, requested_at) + Duration(1s) * static_cast<int64_t>(bytes) / rate_;
}

}  // namespace weir::mirror
