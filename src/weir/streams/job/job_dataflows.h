// The parts of a job: what each of them reads, and the way of an epoch through them.
//
// Owner    the job.
// Holds    - parts are in order: a part settles after everything that it reads
//          - a part that stopped keeps its last epoch and takes no more; nor do those that read it
//          - memory is checked after every step of a part; once an epoch is abandoned, no part is called again
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/base/callback.h"
#include "weir/streams/job/dataflow.h"
#include "weir/streams/job/dataflow_memory.h"
#include "weir/streams/job/dataflow_progress.h"
#include "weir/streams/job/job.h"
#include "weir/streams/job/time_slice.h"
#include "weir/streams/plan.h"
#include "weir/streams/source/source_rows.h"

namespace weir::streams {

class JobDataflows {
 public:
  // Every input of a part is one of `sources`, which outlive it, or an earlier part.
  // `on_over_limit` wakes the job, which may be idle then.
  JobDataflows(runtime::Environment& env, std::vector<std::unique_ptr<Dataflow>> dataflows,
               const std::vector<SourceDefinition>& sources, MemoryLimits limits, Callback<> on_over_limit);
  JobDataflows(const JobDataflows&) = delete;
  JobDataflows& operator=(const JobDataflows&) = delete;

  size_t size() const { return members_.size(); }
  Dataflow& operator[](size_t dataflow) const { return *members_[dataflow].dataflow; }
  // What the epoch log stores for a part: its own tables, then its row issues.
  std::vector<Table*> tables(size_t dataflow) const;
  DataflowProgress& progress() const { return *progress_; }
  // Sources that some part reads, ascending.
  std::vector<size_t> sources_read() const;
  // Columns of a source that some part reads, ascending.
  std::vector<size_t> columns_read(size_t source) const;

  // After the tables were filled.
  void restored();
  // The parts count against the budget from now on. An epoch that is not over kStopGrace after `stop` is abandoned.
  void start(runtime::StopToken stop);

  // One epoch. Each call lets the shard do other things after a while.
  runtime::Task<void> change(size_t source, SourceRows* from, const SourceBatch* batch);
  runtime::Task<void> settle(const Frontier* at);
  void publish(const Frontier& at);
  void durable(uint64_t epoch);

  // The current epoch must be neither published nor stored.
  bool is_abandoned() const { return over_limit_.has_value() || is_past_grace_; }
  const std::optional<OverLimit>& over_limit() const { return over_limit_; }
  // No more records should be added to this epoch, which has `record_bytes` of them: they, or what a part holds for it, are
  // large for the memory limit.
  bool is_epoch_full(size_t record_bytes) const;
  // Storing the epoch frees memory or lets a sink send: it must not be put off.
  bool needs_store() const;
  // No records should be read until a sink has sent some. May abandon the epoch.
  bool waits_for_backlog();
  // For a job that no longer runs.
  void release_state();
  void set_idle();

  bool has_outbox() const;
  bool wants_epoch(TimestampUs now) const;

  // Why a part takes no more; none: it does.
  const std::optional<std::string>& stopped(size_t dataflow) const { return members_[dataflow].stopped; }
  void stop(size_t dataflow, std::string reason);
  uint64_t bytes() const;
  uint64_t late_rows() const;

 private:
  struct Reader {
    size_t dataflow;
    size_t input;
    std::vector<size_t> columns = {};  // that it reads of a source; ascending
  };
  struct Member {
    std::unique_ptr<Dataflow> dataflow;
    std::vector<Reader> readers;
    std::optional<std::string> stopped;
    std::unique_ptr<DataflowMemory> memory;
  };
  runtime::Task<void> change(const Reader* reader, const Batch* rows);
  runtime::Task<void> yield_turn();
  void note_overrun(size_t dataflow);

  runtime::Environment& env_;
  TimeSlice time_slice_;
  Callback<> on_over_limit_;
  std::optional<OverLimit> over_limit_;
  runtime::StopToken stop_;
  std::optional<MonoTime> stop_seen_at_;
  bool is_past_grace_ = false;
  std::vector<Member> members_;
  std::vector<std::vector<Reader>> source_readers_;  // by source
  std::unique_ptr<DataflowProgress> progress_;
};

}  // namespace weir::streams
