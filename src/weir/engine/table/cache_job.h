// A job without a log that keeps the current rows of one keyed source in a view.
//
// Owner: shared by its TableCache, the task that runs it, and the reads that wait for it. On the engine's shard.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/engine/context.h"
#include "weir/engine/table/live_offsets.h"
#include "weir/engine/table/stable_range.h"
#include "weir/streams/ops/upsert.h"
#include "weir/streams/source/topic_readers.h"

namespace weir::engine {

class CacheJob final : private streams::JobListener {
 public:
  CacheJob(EngineContext& context, const streams::SourceDefinition& source, uint64_t memory_max, LiveOffsets stored);

  static Task<void> run(std::shared_ptr<CacheJob> self);
  void stop() { stop_.request_stop(); }
  bool is_stopped() const { return stop_.stop_requested(); }
  // Whether it has stopped by itself, and a new job would probably do the same.
  bool has_failed() const { return has_failed_; }
  // Whether a new job may be smaller, or no longer see the bad records, because of compaction.
  bool is_outdated() const;

  // Waits until the view has the records of `range`, or for a captured table the last cut. Returns false if the topic must be
  // replayed, which waits for brokers and gives the errors and warnings.
  Task<bool> catch_up(StableRange range, runtime::StopToken stop);
  Task<Result<void>> wait_for_epoch(Deadline deadline, runtime::StopToken stop);

  streams::View& view() const { return *view_; }
  // These describe the rows of the view.
  const streams::JobStatus& status() const { return status_; }
  // `range` has been read.
  TableState state(const StableRange& range) const;
  // Equal for the caches of one database if they are at the same transaction.
  int64_t cut() const { return transaction_; }
  bool has_input_warnings() const;

 private:
  void on_job_published() override;
  bool has_read(const StableRange& range) const;
  // Updates `stored_` if the next cache would skip enough records.
  bool update_live_offsets();
  static Task<void> store_live_offsets(CacheJob* self);
  // Nullopt if the source has no cuts, or they cannot be read.
  Task<std::optional<int64_t>> last_cut(runtime::StopToken stop);

  EngineContext& context_;
  const std::string checkpoint_topic_;
  const std::pair<const std::string, streams::RecordFormatPtr> table_;  // for a CutReader
  const std::string live_offsets_path_;
  LiveOffsets stored_;
  const MonoTime started_at_ = context_.env.executor.now();
  runtime::StopSource stop_;
  runtime::WaitQueue changes_;
  streams::UpsertResult result_;
  streams::TopicReaders readers_;
  std::shared_ptr<streams::CutReader> cuts_;
  std::unique_ptr<streams::Job> job_;
  streams::View* view_ = nullptr;  // owned by job_
  streams::JobStatus status_;
  int64_t cut_ = -1;
  int64_t transaction_ = -1;
  std::optional<uint64_t> loaded_tombstones_;
  bool has_failed_ = false;
};

}  // namespace weir::engine
