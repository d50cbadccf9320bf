// The entry points of a partition that is a copy of another cluster's. The module `mirror` makes the decisions.
#include "weir/metadata/mirrors.h"
#include "weir/record/batch.h"
#include "weir/replication/follower_state.h"
#include "weir/replication/partition.h"

namespace weir::replication {

// An attached topic may become writable again and then needs its markers, so the coordinator must retry.
Error Partition::mirror_error(storage::AppendOrigin origin) const {
  const Error error = metadata::read_only_error(*mirror_);
  if (origin != storage::AppendOrigin::kCoordinator || mirror_->phase != MirrorPhase::kAttached) return error;
  return {ErrorCode::kNotLeaderOrFollower, error.message()};
}

Result<void> Partition::check_writable() const {
  if (mirror_ == nullptr) return {};
  return fail(mirror_error(storage::AppendOrigin::kClient));
}

Result<void> Partition::append_mirrored(SharedBytes batches, LeaderEpoch epoch, bool may_use_reserve) {
  WEIR_CHECK(check_leader(epoch));
  if (mirror_ == nullptr) return fail(ErrorCode::kFencedLeaderEpoch);
  const size_t bytes = batches.size();
  uint64_t records = 0;
  Offset flush_offset = flush_offset_;
  for (MutableBytes rest = batches.mutable_view(); !rest.empty();) {
    WEIR_TRY(const record::BatchView batch, record::BatchView::parse(rest));
    record::set_leader_epoch(rest.first(batch.size_bytes()), epoch);
    if (!batch.is_control()) records += static_cast<uint64_t>(batch.record_count());
    if (batch.is_transactional()) flush_offset = batch.next_offset();
    rest = rest.subspan(batch.size_bytes());
  }
  WEIR_CHECK(log_.append_replicated(std::move(batches), epoch, may_use_reserve));
  traffic_.count_in(records, bytes);
  flush_offset_ = flush_offset;
  update_flush_mode();
  return {};
}

Task<Result<void>> Partition::truncate_mirrored(Offset offset, bool is_full) {
  leader_ = kNoBroker;
  leader_state_.reset();
  follower_state_.reset();
  wake_all();
  co_return co_await truncate(offset, is_full);
}

}  // namespace weir::replication
