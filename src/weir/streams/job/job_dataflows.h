// The dataflows of a job: routes rows between them, and drives each epoch through them.
//
// Owner: the job.
//
// Invariants:
// - Dataflows are in dependency order: each finishes an epoch only after all of its inputs have finished it.
// - A stopped dataflow keeps the state of its last epoch and receives no more rows. Its downstream dataflows stop too.
// - Memory is checked after every step of a dataflow. Once an epoch is abandoned, no dataflow is called again.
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
  // Every input of a dataflow is an earlier dataflow or one of `sources`, which outlive this object. `on_over_limit` wakes the
  // job, which may be idle at that time.
  JobDataflows(runtime::Environment& env, std::vector<std::unique_ptr<Dataflow>> dataflows,
               const std::vector<SourceDefinition>& sources, MemoryLimits limits, Callback<> on_over_limit);
  JobDataflows(const JobDataflows&) = delete;
  JobDataflows& operator=(const JobDataflows&) = delete;

  size_t size() const { return members_.size(); }
  Dataflow& operator[](size_t dataflow) const { return *members_[dataflow].dataflow; }
  // The tables persisted in the epoch log for a dataflow: its state tables, followed by its table of row issue counts.
  std::vector<Table*> tables(size_t dataflow) const;
  DataflowProgress& progress() const { return *progress_; }
  // The sources that some dataflow reads, in ascending order.
  std::vector<size_t> sources_read() const;
  // The columns of a source that some dataflow reads, in ascending order.
  std::vector<size_t> columns_read(size_t source) const;

  // Called after recovery has filled the tables.
  void on_restored();
  // Starts charging the dataflows to the memory budget. An epoch still running kStopGrace after `stop` is abandoned.
  void start(runtime::StopToken stop);

  // The phases of one epoch. The coroutines yield to the shard at the end of each time slice.
  runtime::Task<void> change(size_t source, SourceRows* from, const SourceBatch* batch);
  runtime::Task<void> finish_epoch(const Frontier* at);
  void publish(const Frontier& at);
  void on_durable(uint64_t epoch);

  // If true, the current epoch must be neither published nor stored.
  bool is_abandoned() const { return over_limit_.has_value() || grace_period_expired_; }
  const std::optional<OverLimit>& over_limit() const { return over_limit_; }
  // Whether the epoch should end, because its `record_bytes` of input or a dataflow's per-epoch state is large relative to the
  // memory limit.
  bool is_epoch_full(size_t record_bytes) const;
  // Whether the epoch must be stored now, because that frees memory or lets a sink send.
  bool needs_store() const;
  // Returns true if reading should pause until a sink has drained its backlog. May abandon the epoch.
  bool check_backpressure();
  // Frees operator state. Call it only after the job has stopped.
  void release_state();
  void set_idle();

  bool has_unsynced_output() const;
  bool needs_epoch(TimestampUs now) const;

  // The reason that a dataflow has stopped, or nullopt if it runs.
  const std::optional<std::string>& stopped(size_t dataflow) const { return members_[dataflow].stopped; }
  void stop(size_t dataflow, std::string reason);
  uint64_t bytes() const;
  uint64_t late_rows() const;

 private:
  struct Reader {
    size_t dataflow;
    size_t input;
    std::vector<size_t> columns = {};  // the source columns that it reads, in ascending order
  };
  struct Member {
    std::unique_ptr<Dataflow> dataflow;
    std::vector<Reader> readers;
    std::optional<std::string> stopped;
    std::unique_ptr<DataflowMemory> memory;
  };
  runtime::Task<void> change(const Reader* reader, const Batch* rows);
  runtime::Task<void> yield_turn();
  void on_overrun(size_t dataflow);

  runtime::Environment& env_;
  TimeSlice time_slice_;
  Callback<> on_over_limit_;
  std::optional<OverLimit> over_limit_;
  runtime::StopToken stop_;
  std::optional<MonoTime> stop_requested_at_;
  bool grace_period_expired_ = false;
  std::vector<Member> members_;
  std::vector<std::vector<Reader>> source_readers_;  // indexed by source
  std::unique_ptr<DataflowProgress> progress_;
};

}  // namespace weir::streams
