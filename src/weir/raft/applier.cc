#include "weir/raft/applier.h"

#include "weir/base/assert.h"

namespace weir::raft {

Result<void> Applier::load_snapshot(SnapshotId id, const LoadedSnapshot& snapshot) {
  WEIR_ASSERT(id.end >= end_, id.end, end_);
  control_ = snapshot.control;
  end_ = id.end;
  epoch_ = id.epoch;
  bytes_since_snapshot_ = 0;
  if (id.end == Offset(0)) return {};
  WEIR_CHECK(machine_.begin_snapshot(id, *snapshot.control.snapshot_timestamp));
  WEIR_CHECK(visit_snapshot(snapshot, [&](const std::vector<ByteView>& values) { return machine_.apply_snapshot(values); }));
  return machine_.end_snapshot();
}

Result<void> Applier::apply(ByteView batches) {
  return for_each_batch(batches, [&](const record::BatchView& batch) { return apply_batch(batch); });
}

Result<void> Applier::apply_batch(const record::BatchView& batch) {
  if (batch.next_offset() <= end_) return {};
  CommittedBatch committed{batch.base_offset(), batch.leader_epoch(), batch.max_timestamp(), {}};
  Bytes scratch;
  if (batch.is_control()) {
    WEIR_CHECK(read_control_batch(batch, control_));
  } else {
    WEIR_TRY(committed.values, read_data_batch(batch, scratch));
  }
  WEIR_CHECK(machine_.apply(committed));
  end_ = batch.next_offset();
  epoch_ = batch.leader_epoch();
  bytes_since_snapshot_ += batch.size_bytes();
  return {};
}

}  // namespace weir::raft
