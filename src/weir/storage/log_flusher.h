// Makes the written data of one log durable: decides when to flush, runs the fsyncs and wakes the callers that wait for them.
// The FlushScheduler of the log directory (flush.h) decides which log is flushed next. Small writes that an acknowledgment waits
// for become durable through the directory's journal (journal.h) instead.
//
// Owner: Log::Core.
//
// Shard: runs on the log's shard.
//
// Invariants:
// - The durable offset never exceeds the written offset, and advances only after the directory and the data are fsynced,
//   in the segment or in the journal.
// - The log does not enter the scheduler's queue during sync_dirty(). A request made meanwhile is queued when the call ends.
// - The flusher may be destroyed only when is_syncing() is false, or after FlushScheduler::abort().
#pragma once

#include <algorithm>
#include <span>

#include "weir/base/error.h"
#include "weir/base/ids.h"
#include "weir/base/time.h"
#include "weir/runtime/executor.h"
#include "weir/runtime/wait_queue.h"
#include "weir/storage/flush.h"
#include "weir/storage/journal.h"
#include "weir/storage/log_context.h"
#include "weir/storage/log_epochs.h"
#include "weir/storage/producer_snapshots.h"
#include "weir/storage/segment_list.h"

namespace weir::storage {

class LogFlusher final : public Flushable, private runtime::Timer, private JournalUser {
 public:
  LogFlusher(LogContext& context, SegmentList& segments, ProducerSnapshots& snapshots, LogEpochs& epochs)
      : context_(context), segments_(segments), snapshots_(snapshots), epochs_(epochs) {}
  LogFlusher(const LogFlusher&) = delete;
  LogFlusher& operator=(const LogFlusher&) = delete;
  ~LogFlusher() override;

  // Offsets below this one need no recovery: their data, indexes and leader epochs are durable.
  Offset recovery_point() const;
  bool is_syncing() const { return syncs_ > 0; }

  // Schedules a flush, after the one in progress if there is one.
  void request_flush();
  // Copies `batches`, which were just written to the end of `segment`, to the journal if that spares an fsync. Call it before the
  // segment's written bytes and the written offset advance; the latter will become `end`.
  void offer_to_journal(const Segment& segment, std::span<const ByteView> batches, Offset end);
  // Returns when the journal has no entries of this log. Must precede any change of written bytes, or of the directory's name.
  // The writer must be idle. Errors: kKafkaStorageError (the directory is offline).
  Task<Result<void>> leave_journal();
  // Requests a flush or arms the flush.ms timer, as the options require, after the written offset has advanced.
  void on_written(bool segment_is_nearly_full);
  // Flushes earlier writes too when weir.flush.on.ack has been enabled.
  void on_options_changed();
  // See Log::durable().
  Task<Result<void>> wait_durable(Offset offset, Deadline deadline);

  // Takes the maintenance lock and fsyncs everything written. Reports errors to the LogStatus.
  Task<void> sync_dirty() override;
  // Fsyncs all dirty files and advances the durable offset to `target`. The caller holds the maintenance lock or is loading the
  // log.
  Task<Result<void>> sync_files(Offset target);

  void wake_waiters() { durable_waiters_.notify_all(); }
  void cancel_timer() { disarm(); }
  // Leaves the scheduler's queue.
  void unschedule() { unlink(); }
  // Waits until no sync_dirty() is running. A flush can be queued for the maintenance lock behind a close.
  Task<void> wait_idle();

 private:
  class SyncScope;

  void arm_timer();
  void on_fire() override;
  void advance_durable(Offset offset);
  void on_journal_result(OffsetRange offsets, bool is_durable) override;
  // Whether written data is neither durable nor on its way through the journal.
  bool needs_flush() const { return context_.offsets.written > std::max(context_.offsets.durable, journaled_end_); }

  LogContext& context_;
  SegmentList& segments_;
  ProducerSnapshots& snapshots_;
  LogEpochs& epochs_;
  Offset awaited_end_{0};    // the highest offset that a caller has waited for
  Offset journaled_end_{0};  // of the last write that the journal has accepted
  OffsetRange committed_;    // the last consecutive writes that are durable in the journal
  int journal_entries_pending_ = 0;
  int syncs_ = 0;  // calls of sync_dirty() in progress, including those that wait for the lock
  bool requested_during_sync_ = false;
  bool must_retry_ = false;  // the last flush ran out of file descriptors
  runtime::WaitQueue durable_waiters_;
  runtime::WaitQueue idle_waiters_;
};

}  // namespace weir::storage
