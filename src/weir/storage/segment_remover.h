// Deletes the old segments of one log in the background: renames their files to .deleted, and unlinks them after
// file.delete.delay.ms.
//
// Owner: Log::Core.
//
// Shard: runs on the log's shard.
//
// Invariants:
// - Only segments entirely below the local start offset and behind the writer are removed.
// - Segments are removed oldest first, each under its own hold of the maintenance lock, so a flush never waits for many renames.
#pragma once

#include <cstddef>
#include <memory>

#include "weir/base/error.h"
#include "weir/runtime/task_group.h"
#include "weir/runtime/wait_queue.h"
#include "weir/storage/log_context.h"
#include "weir/storage/producer_snapshots.h"
#include "weir/storage/segment_list.h"

namespace weir::storage {

class SegmentRemover {
 public:
  // `tasks` must be destroyed before the remover.
  SegmentRemover(LogContext& context, SegmentList& segments, ProducerSnapshots& snapshots, runtime::TaskGroup& tasks)
      : context_(context), segments_(segments), snapshots_(snapshots), tasks_(tasks) {}
  SegmentRemover(const SegmentRemover&) = delete;
  SegmentRemover& operator=(const SegmentRemover&) = delete;

  size_t removable_count() const;
  bool is_running() const { return running_; }
  // Starts removing the removable segments, unless that is already in progress.
  void start();
  // Unlinks the files of a segment that has left the list, after file.delete.delay.ms.
  void unlink_later(std::shared_ptr<Segment> segment);
  // Ends that delay for the segments below the local start offset. Returns the size of those that are still on the disk.
  int64_t expedite();

 private:
  static Task<void> run(SegmentRemover* self);
  Task<Result<void>> remove_first();
  static Task<void> unlink_after_delay(SegmentRemover* self, std::shared_ptr<Segment> segment);

  LogContext& context_;
  SegmentList& segments_;
  ProducerSnapshots& snapshots_;
  runtime::TaskGroup& tasks_;
  bool running_ = false;
  Offset expedited_below_ = kNoOffset;
  int64_t unlinking_bytes_ = 0;
  runtime::WaitQueue delayed_;
};

}  // namespace weir::storage
