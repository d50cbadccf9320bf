// Combines the local log of a partition with its records in tiered storage. The local start offset can advance during any
// co_await.
#include <algorithm>

#include "weir/record/batch.h"
#include "weir/replication/follower_state.h"
#include "weir/replication/partition.h"

namespace weir::replication {

Task<Result<FetchedRecords>> Partition::fetch_tiered(Offset from, Isolation isolation, size_t bytes_max, bool at_least_one_batch,
                                                     bool allow_file_range) {
  const Offset end = readable_end(isolation);
  const bool with_aborted = isolation == Isolation::kReadCommitted;
  if (!is_only_remote(from)) {
    const ReadBounds bounds{end, allow_file_range ? end : Offset(0), with_aborted};
    Result<FetchedRecords> local = co_await read(from, bounds, bytes_max, at_least_one_batch);
    // If the segment was deleted meanwhile, even a successful read may lack its aborted transactions.
    if (!is_only_remote(from)) co_return local;
  }
  WEIR_CO_CHECK(check_usable());
  if (remote_ == nullptr) co_return fail(ErrorCode::kKafkaStorageError);
  FetchedRecords fetched = without_records(with_aborted);
  if (from >= end || (bytes_max == 0 && !at_least_one_batch)) co_return fetched;
  fetched.is_remote = true;
  WEIR_CO_TRY(std::optional<RemoteRead> found, remote_->read(from, end, bytes_max, at_least_one_batch));
  if (!found) co_return fetched;
  add_batches(fetched, from, std::move(found->batches), at_least_one_batch || bytes_max >= record::kHeaderBytes);
  if (with_aborted) fetched.aborted = std::move(found->aborted);
  co_return fetched;
}

Task<Result<std::optional<storage::TimestampOffset>>> Partition::offset_for_timestamp(TimestampMs target, Offset below,
                                                                                      codec::Codecs& codecs, Deadline deadline) {
  for (Offset from(0);;) {
    from = std::max(from, log_.start_offset());
    if (is_only_remote(from)) {
      const std::shared_ptr<RemoteLog> remote = remote_;
      if (remote == nullptr) co_return fail(ErrorCode::kKafkaStorageError);
      const Offset local_start = log_.local_start_offset();
      WEIR_CO_TRY(const auto found, co_await remote->find_timestamp(target, from, std::min(below, local_start), deadline));
      if (found) co_return found;
      from = local_start;
    }
    auto local = co_await log_.offset_for_timestamp(target, below, codecs);
    if (!is_only_remote(std::max(from, log_.start_offset()))) co_return local;
  }
}

Task<Result<std::optional<storage::TimestampOffset>>> Partition::max_timestamp(codec::Codecs& codecs, Deadline deadline) {
  WEIR_CO_TRY(const auto local, co_await log_.max_timestamp(codecs, deadline));
  if (!is_only_remote(log_.start_offset())) co_return local;
  const std::shared_ptr<RemoteLog> remote = remote_;
  if (remote == nullptr) co_return fail(ErrorCode::kKafkaStorageError);
  WEIR_CO_TRY(const RemoteExtent extent, co_await remote->extent(deadline));
  if (local && local->timestamp > extent.largest_timestamp) co_return local;
  // As in a local log, the record can be below the log start offset while its segment exists.
  WEIR_CO_TRY(const auto found, co_await remote->find_timestamp(extent.largest_timestamp, Offset(0), extent.end, deadline));
  co_return found ? found : local;
}

void Partition::set_awaits_remote(bool awaits) {
  if (std::exchange(awaits_remote_, awaits) != awaits) wake_all();
}

Task<Result<void>> Partition::restart_after(storage::TieredHistory history) {
  WEIR_ASSERT(!truncating_ && (!is_leader() || awaits_remote_));
  truncating_ = true;
  const Result<void> done = co_await log_.restart_after(std::move(history));
  if (done && is_leader()) log_.begin_epoch(leader_epoch_);
  if (done && follower_state_ != nullptr) {
    // Resets the backoff. During a longer one, a busy leader would delete the next segment too.
    follower_state_ = std::make_unique<FollowerState>(environment_.executor, log_, leader_epoch_);
    follower_state_->set_required(is_required_follower());
    follower_state_->mark_initialized();
  }
  end_truncation();
  wake_all();
  co_return done;
}

void Partition::on_remote_loaded() {
  watches_.for_each([](PartitionWatch& watch) { watch.on_progress(); });
}

}  // namespace weir::replication
