// Writes the appended batches of one log to its segment files. The writer starts at the end of an event loop turn and issues one
// vectored write for all batches that belong in the same file.
//
// Owner: Log::Core.
//
// Shard: runs on the log's shard.
//
// Invariants:
// - At most one writer task runs, and it writes batches in queue order.
// - The written offset advances only after the write has returned.
// - A segment is complete and fsynced before the file of the next segment is created.
// - While stalled (out of disk space or file descriptors), the writer truncates the partial write and retries every second.
//   Queued batches keep their offsets.
#pragma once

#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

#include "weir/base/assert.h"
#include "weir/base/bytes.h"
#include "weir/base/error.h"
#include "weir/base/ids.h"
#include "weir/runtime/executor.h"
#include "weir/runtime/task_group.h"
#include "weir/runtime/wait_queue.h"
#include "weir/storage/log_context.h"
#include "weir/storage/log_flusher.h"
#include "weir/storage/producer_snapshots.h"
#include "weir/storage/segment_list.h"

namespace weir::storage {

struct QueuedBatch {
  SharedBytes bytes;  // empty for a roll without a batch
  Offset base_offset;
  Offset next_offset;
  // Set when the batch starts a new segment: the producer snapshot at `base_offset`.
  std::unique_ptr<Bytes> roll_snapshot;
};

class LogWriter final : private runtime::TurnHook {
 public:
  // `tasks` runs the writer task and must be destroyed before the writer.
  LogWriter(LogContext& context, SegmentList& segments, ProducerSnapshots& snapshots, LogFlusher& flusher,
            runtime::TaskGroup& tasks)
      : context_(context), segments_(segments), snapshots_(snapshots), flusher_(flusher), tasks_(tasks) {}

  void enqueue(QueuedBatch&& batch) {
    WEIR_ASSERT(batch.base_offset >= context_.offsets.written, batch.base_offset, context_.offsets.written);
    queue_.push_back(std::move(batch));
    if (!running_) context_.executor().at_turn_end(*this);
  }
  // Creates the file of the empty segment that was just rolled at the log end. Returns when
  // the writer has reached that segment, which later appends cannot delay, or when the log stalls, fails or closes.
  Task<void> write_roll(std::unique_ptr<Bytes> snapshot);

  // The batches that the writer task has not taken yet.
  const std::vector<QueuedBatch>& queue() const { return queue_; }
  bool is_stalled() const { return stalled_; }
  Error stalled_error() const;

  // See Log::written().
  Task<Result<void>> wait_written(Offset offset, Deadline deadline);
  // Waits until the queue is empty and the writer task has ended.
  Task<void> wait_idle();
  // Like wait_idle(), for callers that can retry. Errors: kKafkaStorageError (the writer is stalled, or the log is not open).
  Task<Result<void>> wait_idle_unless_stalled();

  // Waits until the write in progress ends or stalls. New batches stay in the queue until resume().
  Task<void> pause();
  void resume();
  bool is_paused() const { return paused_; }

  // Called when the log fails or closes.
  void discard_queue() { queue_.clear(); }
  void wake_written_waiters() { written_waiters_.notify_all(); }
  void wake_state_waiters() { state_waiters_.notify_all(); }
  // Cancels the start of the writer at the end of this turn.
  void unschedule() { unlink(); }

 private:
  bool is_busy() const { return running_ || (!queue_.empty() && !context_.status.has_failed()); }
  void on_turn_end() override;
  static Task<void> run(LogWriter* self);
  Task<Result<void>> write_in_flight();
  Task<Result<void>> wait_for_space(Error cause);
  void end_stall();
  Task<Result<void>> switch_segment(QueuedBatch& first);
  void advance_written(Offset offset);

  LogContext& context_;
  SegmentList& segments_;
  ProducerSnapshots& snapshots_;
  LogFlusher& flusher_;
  runtime::TaskGroup& tasks_;
  std::vector<QueuedBatch> queue_;
  std::vector<QueuedBatch> in_flight_;  // taken from the queue by the writer task
  size_t in_flight_done_ = 0;           // length of the written prefix of in_flight_
  std::vector<ByteView> parts_;         // reused for each vectored write
  bool running_ = false;
  bool paused_ = false;
  bool stalled_ = false;
  runtime::WaitQueue written_waiters_;
  runtime::WaitQueue state_waiters_;  // woken when the writer ends, stalls, resumes or switches segments
};

}  // namespace weir::storage
