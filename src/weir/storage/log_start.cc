// Advancing the log start offset, for DeleteRecords, retention and snapshots of the metadata log.
#include <algorithm>

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/storage/log_core.h"
#include "weir/storage/retention.h"

namespace weir::storage {

Task<Result<void>> Log::Core::advance_start_offset(Offset offset, Offset high_watermark, Deadline deadline) {
  WEIR_CO_CHECK(context_.status.check_open());
  if (offset > high_watermark) {
    co_return fail(ErrorCode::kOffsetOutOfRange, fmt::format("offset {} is above the high watermark {}", offset, high_watermark));
  }
  WEIR_CO_CHECK(co_await context_.maintenance.acquire(context_.executor(), 1, deadline));
  const runtime::HeldPermit lock(context_.maintenance);
  WEIR_CO_CHECK(context_.status.check_open());
  if (offset <= context_.offsets.start) co_return Result<void>();
  const size_t removable_before = remover_.removable_count();
  move_start(offset);
  const size_t removed = remover_.removable_count() - removable_before;
  if (removed > 0)
    context_.logger().info("log {}: log start offset advanced to {} (segments removed: {})", context_.path(),
                           context_.offsets.start, removed);
  co_return Result<void>();
}

// The segments below the new start are removed in the background, so that neither the caller nor a flush waits for the renames.
void Log::Core::move_start(Offset offset) {
  WEIR_ASSERT(offset >= context_.offsets.start && offset <= context_.offsets.end, offset, context_.offsets.start,
              context_.offsets.end);
  const bool moves = offset > context_.offsets.start;
  context_.offsets.start = offset;
  if (moves && context_.observer != nullptr) context_.observer->on_start_moved(context_.offsets.start);
  epochs_.truncate_from_start(context_.offsets.start);
  remover_.start();
}

Task<Result<std::vector<SegmentSummary>>> Log::Core::summarize(const SegmentList::Segments& segments) {
  std::vector<SegmentSummary> summaries;
  for (size_t i = 0; i < segments.size(); ++i) {
    WEIR_CO_TRY(const TimestampOffset largest, co_await segments[i]->load_largest_timestamp());
    SegmentSummary& summary = summaries.emplace_back();
    summary = {segments[i]->base_offset(), i + 1 < segments.size() ? segments[i + 1]->base_offset() : context_.offsets.end,
               segments[i]->size_bytes(), largest.timestamp};
    if (largest.timestamp < 0) summary.largest_timestamp = co_await segments[i]->last_write_ms();
  }
  co_return summaries;
}

Task<Result<int>> Log::Core::apply_retention(Offset high_watermark, TimestampMs now, RetentionHold* hold) {
  WEIR_CO_CHECK(context_.status.check_open());
  WEIR_CO_CHECK(co_await context_.maintenance.acquire(context_.executor()));
  const runtime::HeldPermit lock(context_.maintenance);
  WEIR_CO_CHECK(context_.status.check_open());
  if (context_.offsets.start < context_.offsets.local_start()) co_return 0;  // the age of the tiered records is unknown here
  if (remover_.is_running()) co_return 0;  // the segments from the last call are still being removed
  const SegmentList::Segments segments = segments_.all();
  WEIR_CO_TRY(std::vector<SegmentSummary> summaries, co_await summarize(segments));
  const std::vector<RetentionRule> rules =
      expired_segments(summaries, context_.options, context_.offsets.start, high_watermark, now);
  size_t count = hold == nullptr ? rules.size() : hold->limit(summaries, rules.size());
  if (count == 0) co_return 0;
  for (size_t i = 0; i < count; ++i) {
    if (rules[i] == RetentionRule::kTime) summaries[i].written_ms = co_await segments[i]->last_write_ms();
  }
  // The active segment can be removed only after a roll, and only if nothing was appended to it meanwhile.
  if (count == segments_.size()) {
    if (writer_.is_stalled() || context_.offsets.written != context_.offsets.end ||
        summaries.back().next_offset != context_.offsets.end)
      --count;
    else
      co_await writer_.write_roll(roll(context_.offsets.end, now));
  }
  WEIR_CO_CHECK(context_.status.check_open());
  // The writer may not have reached the newest segments yet.
  count = std::min(count, segments_.count_behind_writer());
  if (count == 0) co_return 0;
  for (const RemovalMessage& message :
       describe_removal(summaries, std::span(rules).first(count), context_.options, context_.offsets.start)) {
    if (message.is_warning)
      context_.logger().warning("log {}: {}", context_.path(), message.text);
    else
      context_.logger().info("log {}: {}", context_.path(), message.text);
  }
  move_start(std::max(context_.offsets.start, segments_[count]->base_offset()));
  co_return static_cast<int>(count);
}

}  // namespace weir::storage
