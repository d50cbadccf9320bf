// The operations that tiered storage needs on the local part of a log.
#include <algorithm>

#include "weir/storage/log_core.h"

namespace weir::storage {

Task<Result<void>> Log::Core::set_tiered(bool is_tiered) {
  const TierFile& file = context_.tier_file;
  if (is_tiered ? file.exists() && file.start() == context_.offsets.start : !file.exists()) co_return Result<void>();
  WEIR_CO_CHECK(co_await context_.maintenance.acquire(context_.executor()));
  const runtime::HeldPermit lock(context_.maintenance);
  WEIR_CO_CHECK(context_.status.check_open());
  const LogOffsets& offsets = context_.offsets;
  if (is_tiered) co_return co_await context_.tier_file.save(context_.files, {offsets.start, segments_.first_base_offset()});
  if (offsets.start < offsets.local_start())
    co_return fail(ErrorCode::kInvalidArgument, "some records are only in tiered storage");
  co_return co_await context_.tier_file.remove(context_.files);
}

void Log::Core::advance_local_start(Offset offset) {
  if (!context_.tier_file.exists() || segments_.is_truncating()) return;
  // Above the recovery point, the leader epochs may exist only in the batches.
  const size_t first = segments_.index_of(std::min(offset, flusher_.recovery_point()));
  const Offset base = segments_[std::min(first, segments_.count_behind_writer())]->base_offset();
  context_.offsets.tiered = std::max(context_.offsets.tiered, base);
  remover_.start();
}

Task<Result<std::vector<SegmentSummary>>> Log::Core::summarize_local_segments() {
  WEIR_CO_CHECK(co_await context_.maintenance.acquire(context_.executor()));
  const runtime::HeldPermit lock(context_.maintenance);
  WEIR_CO_CHECK(context_.status.check_open());
  remover_.start();  // a restart may have interrupted it
  const auto first = static_cast<ptrdiff_t>(segments_.index_of(context_.offsets.local_start()));
  const SegmentList::Segments segments(segments_.all().begin() + first, segments_.all().end());
  WEIR_CO_TRY(std::vector<SegmentSummary> summaries, co_await summarize(segments));
  for (size_t i = 0; i < segments.size(); ++i) {
    if (summaries[i].largest_timestamp > context_.wall_ms()) summaries[i].written_ms = co_await segments[i]->last_write_ms();
  }
  co_return summaries;
}

Task<Result<void>> Log::Core::roll_now() {
  WEIR_CO_CHECK(co_await context_.maintenance.acquire(context_.executor()));
  const runtime::HeldPermit lock(context_.maintenance);
  WEIR_CO_CHECK(check_appendable());
  if (writer_.is_stalled()) co_return fail(writer_.stalled_error());
  if (segments_.active().size_bytes() > 0) co_await writer_.write_roll(roll(context_.offsets.end, context_.wall_ms()));
  co_return context_.status.check_open();
}

}  // namespace weir::storage
