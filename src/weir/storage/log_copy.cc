#include "weir/storage/log_copy.h"

#include <algorithm>

#include "weir/record/batches.h"
#include "weir/record/gap.h"

namespace weir::storage {
namespace {

// Returns the base offset of the first batch of `read`.
Result<Offset> first_offset(const ReadResult& read) {
  record::Batches batches(read.slices.front().view());
  WEIR_TRY(const std::optional<record::AnyBatch> batch, batches.next());
  if (!batch) return fail(ErrorCode::kCorruptMessage, "truncated batch");
  return batch->first_offset();
}

// Aligns the start and end offsets of the copy with those of the log.
Task<Result<void>> follow_truncations(const Log& log, Log& copy) {
  const Offset shared = common_prefix_end(log, copy);
  if (shared < copy.end_offset()) WEIR_CO_CHECK(co_await copy.truncate_to(shared));
  const Offset start = log.start_offset();
  if (start < copy.start_offset()) co_return co_await copy.truncate_fully_and_start_at(start);
  if (start > copy.start_offset() && start <= copy.end_offset()) co_return co_await copy.advance_start_offset(start, start);
  co_return Result<void>();
}

// Only the local records are copied.
Task<Result<void>> skip_tiered_records(Log& log, Log& copy) {
  TieredHistory history{log.start_offset(), log.local_start_offset(), log.epochs(), {}};
  if (history.start == history.end || copy.end_offset() >= history.end) co_return Result<void>();
  Result<Bytes> producers = co_await log.producer_snapshot(history.end);
  if (log.local_start_offset() != history.end) co_return Result<void>();  // the next step tries again
  WEIR_CO_TRY(history.producers, std::move(producers));
  co_return co_await copy.restart_after(std::move(history));
}

// Makes the copy ready for the batch at `next`. The copy must end there, or earlier if the log has a gap.
Task<Result<void>> begin_at(const Log& log, Log& copy, Offset next) {
  const bool is_empty = copy.start_offset() == copy.end_offset();
  if (!is_empty && copy.end_offset() >= log.start_offset()) co_return co_await copy.truncate_to(next);
  co_return co_await copy.truncate_fully_and_start_at(std::min(next, log.start_offset()));
}

Result<void> append_all(const Log& log, Log& copy, const ReadResult& read) {
  for (const SharedBytes& slice : read.slices) WEIR_CHECK(copy.append_replicated(slice, log.latest_epoch()));
  return {};
}

// Fills a gap at the end of the log with empty batches, so that both logs have the same end offset.
Result<void> append_gap(const Log& log, Log& copy, Offset end) {
  while (copy.end_offset() < end) {
    WEIR_CHECK(copy.append_replicated(record::batch_without_records(copy.end_offset(), end, log.epoch_at(copy.end_offset())),
                                      log.latest_epoch()));
  }
  return {};
}

}  // namespace

// Compares leader epochs: a leader writes only one record at each offset.
Offset common_prefix_end(const Log& log, const Log& copy) {
  const Offset shorter = std::min(log.end_offset(), copy.end_offset());
  LeaderEpoch epoch = std::min(log.latest_epoch(), copy.latest_epoch());
  while (epoch != kNoLeaderEpoch) {
    const EpochEnd in_log = log.end_offset_for_epoch(epoch);
    const EpochEnd in_copy = copy.end_offset_for_epoch(epoch);
    if (in_log.leader_epoch == in_copy.leader_epoch) return std::min({in_log.end_offset, in_copy.end_offset, shorter});
    epoch = std::min(in_log.leader_epoch, in_copy.leader_epoch);
  }
  return shorter;
}

Task<Result<CopyStep>> copy_some(Log& log, Log& copy, size_t bytes_max) {
  WEIR_CO_CHECK(co_await follow_truncations(log, copy));
  WEIR_CO_CHECK(co_await skip_tiered_records(log, copy));
  const Offset below = log.written_end();
  const Offset from = std::max(copy.end_offset(), log.start_offset());
  const Result<ReadResult> read = co_await log.read(from, below, bytes_max, true);
  // If the log was truncated or trimmed during the read, the next step handles it.
  const bool is_stale = common_prefix_end(log, copy) < copy.end_offset() || log.local_start_offset() > from;
  if (is_stale || (!read && read.error().code() == ErrorCode::kOffsetOutOfRange)) co_return CopyStep{};
  if (!read) co_return fail(read.error());
  if (read->bytes == 0) {
    if (copy.end_offset() < log.start_offset()) WEIR_CO_CHECK(co_await copy.truncate_fully_and_start_at(log.start_offset()));
    if (read->next_offset < below) co_return CopyStep{};
    WEIR_CO_CHECK(append_gap(log, copy, below));
  } else {
    WEIR_CO_TRY(const Offset next, first_offset(*read));
    const bool is_behind = copy.end_offset() < std::min(next, log.start_offset());
    if (is_behind || next < copy.end_offset()) {
      WEIR_CO_CHECK(co_await begin_at(log, copy, next));
      co_return CopyStep{};
    }
    WEIR_CO_CHECK(append_all(log, copy, *read));
  }
  WEIR_CO_CHECK(co_await copy.written(copy.end_offset(), Deadline::never()));
  co_return CopyStep{read->bytes, copy.end_offset() >= below && copy.start_offset() == log.start_offset()};
}

}  // namespace weir::storage
