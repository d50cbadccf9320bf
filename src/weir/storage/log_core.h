// The implementation of Log. It owns the components below and runs the operations that involve several of them:
// - log_core.cc: opening, failure and closing.
// - log_append.cc, log_replicate.cc: appends on a leader and on a follower.
// - log_truncate.cc: truncation.
// - log_start.cc: the log start offset and retention.
// - log_tier.cc: the local part of a tiered log.
// - log_hold.cc: the switch to a copy in another log directory.
//
// Owner: Log, which shares it with the calls in progress.
//
// Shard: runs on the partition's shard.
//
// Appends and reads may run at any time, and so may the single writer task. All other operations on the files take
// LogContext::maintenance. A component refers only to the components declared before it, and to the task group.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "weir/record/batch.h"
#include "weir/runtime/task_group.h"
#include "weir/storage/log.h"
#include "weir/storage/log_context.h"
#include "weir/storage/log_epochs.h"
#include "weir/storage/log_flusher.h"
#include "weir/storage/log_reader.h"
#include "weir/storage/log_writer.h"
#include "weir/storage/producer_snapshots.h"
#include "weir/storage/producer_state.h"
#include "weir/storage/segment_list.h"
#include "weir/storage/segment_remover.h"

namespace weir::storage {

class Log::Core final {
 public:
  Core(LogServices services, std::string path, const LogOptions& options);
  ~Core();
  Core(const Core&) = delete;
  Core& operator=(const Core&) = delete;

  // Call exactly one of these two first. start_empty() is for a new directory and does no I/O.
  Task<Result<void>> load(LogRecovery recovery, std::optional<std::vector<runtime::DirEntry>> files);
  void start_empty();

  Result<AppendResult> append(SharedBytes batch, const AppendInfo& info);
  Result<Offset> append_replicated(SharedBytes batches, LeaderEpoch current, bool may_use_reserve, Checksums checksums);
  void assign_epoch(LeaderEpoch epoch, Offset start);
  // Removes the producer state from before LogOptions::promotion_epoch, which a snapshot or a replay may have restored.
  void forget_mirrored_producers();
  Task<Result<void>> advance_start_offset(Offset offset, Offset high_watermark, Deadline deadline);
  Task<Result<int>> apply_retention(Offset high_watermark, TimestampMs now, RetentionHold* hold);
  Task<Result<void>> truncate_to(Offset offset);
  Task<Result<void>> truncate_fully_and_start_at(Offset offset, const TieredHistory* history = nullptr);
  Task<Result<void>> set_tiered(bool is_tiered);
  void advance_local_start(Offset offset);
  Task<Result<std::vector<SegmentSummary>>> summarize_local_segments();
  Task<Result<void>> roll_now();
  Task<Result<void>> flush();
  Task<Result<void>> close();
  Task<void> abandon();
  Task<Result<void>> hold();
  void release();
  void take_over_from(Core& old);

  // Accessors for Log and CleanableLog, which forward their other calls to the components.
  LogContext& context() { return context_; }
  SegmentList& segments() { return segments_; }
  LogEpochs& epochs() { return epochs_; }
  ProducerState& producers() { return producers_; }
  ProducerSnapshots& snapshots() { return snapshots_; }
  LogFlusher& flusher() { return flusher_; }
  LogWriter& writer() { return writer_; }
  LogReader& reader() { return reader_; }
  SegmentRemover& remover() { return remover_; }
  runtime::TaskGroup& tasks() { return tasks_; }

  // The values for the checkpoint files of the log directory.
  Offset noted_high_watermark{0};
  Offset cleaned_end = kNoOffset;  // where the last compaction ended; kNoOffset if there was none

 private:
  // The properties of an appended batch that the indexes, leader epochs and producer state record.
  struct BatchInfo {
    Offset base;
    Offset last;
    TimestampMs max_timestamp;
    LeaderEpoch epoch;
    std::optional<record::BatchHeader> producer;  // the batch header, if the batch updates the producer state
  };

  Task<Result<void>> resolve_end_below_start(bool clean);
  void on_failed();
  void begin_close();
  Task<Result<void>> write_final_state();
  void release_resources();

  Result<void> check_appendable() const;
  Result<void> reserve_space(size_t bytes, size_t largest_batch_bytes);
  void enqueue(SharedBytes batch, const BatchInfo& info, TimestampMs now);
  // Starts a new segment in memory. Returns the producer snapshot that the writer must store with it.
  std::unique_ptr<Bytes> roll(Offset base, TimestampMs now);

  Task<Result<void>> do_truncate_to(Offset offset);
  Task<Result<void>> do_truncate_fully(Offset offset, const TieredHistory* history = nullptr);
  Task<Result<void>> save_history(const TieredHistory& history);
  Task<Result<std::vector<SegmentSummary>>> summarize(const SegmentList::Segments& segments);
  Task<Result<void>> checkpoint_recovery_point();
  void move_start(Offset offset);

  LogContext context_;
  SegmentList segments_;
  LogEpochs epochs_;
  ProducerState producers_;
  ProducerSnapshots snapshots_;
  LogFlusher flusher_;
  LogWriter writer_;
  LogReader reader_;
  SegmentRemover remover_;
  runtime::TaskGroup tasks_;  // declared last because its coroutine frames use the members above
};

}  // namespace weir::storage
