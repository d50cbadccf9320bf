// The producer snapshot files (.snapshot) of one log. The log keeps one at the base offset of each segment, and the newest.
//
// Owner: Log::Core.
//
// Shard: runs on the log's shard.
//
// Format: docs/formats/indexes.md, "Producer snapshot".
//
// Invariants: snapshot offsets are sorted, and a snapshot is never written below an existing one.
#pragma once

#include <vector>

#include "weir/base/bytes.h"
#include "weir/base/error.h"
#include "weir/base/ids.h"
#include "weir/storage/log_context.h"
#include "weir/storage/producer_state.h"
#include "weir/storage/segment_list.h"

namespace weir::storage {

class ProducerSnapshots {
 public:
  ProducerSnapshots(LogContext& context, const SegmentList& segments) : context_(context), segments_(segments) {}
  ProducerSnapshots(const ProducerSnapshots&) = delete;
  ProducerSnapshots& operator=(const ProducerSnapshots&) = delete;

  // Registers the snapshots found on disk, given in any order.
  void assign(std::vector<Offset> found);
  // Whether a snapshot exists at or above `offset`.
  bool covers(Offset offset) const { return !offsets_.empty() && offsets_.back() >= offset; }

  // Writes the file without an fsync. `snapshot` must outlive the call.
  Task<Result<void>> write(Offset offset, const Bytes& snapshot);
  // Fsyncs the contents of new snapshots. LogFiles::sync_changes() makes their names durable.
  Task<Result<void>> sync();

  // Deletes the snapshots above `offset`, which describe truncated records.
  Task<Result<void>> delete_above(Offset offset);
  // Deletes the snapshots below the first segment, which restore() cannot use.
  Task<Result<void>> delete_below_first_segment();
  // Also deletes those that are neither at the base offset of a segment nor the newest.
  Task<Result<void>> delete_stray();

  // Rebuilds `producers` as of `up_to` from the newest readable snapshot and the batches after it. Deletes corrupt snapshots.
  Task<Result<void>> restore(ProducerState& producers, Offset up_to);
  // Returns the snapshot at `offset`. Takes the maintenance lock only if the file is missing or corrupt.
  Task<Result<Bytes>> read(Offset offset);

 private:
  LogContext& context_;
  const SegmentList& segments_;
  std::vector<Offset> offsets_;
  std::vector<Offset> unsynced_;
};

}  // namespace weir::storage
