// The dataflows of a job: routes rows between them, and drives each epoch through them.
//
// Owner: the job.
//
// Shard: runs on the job's shard. job_dataflow_calls.cc hands long computations to a worker thread, and job_loans.cc lets others
// publish and encode rows at the same time.
//
// Invariants:
// - Dataflows are in dependency order: each finishes an epoch only after all of its inputs have finished it.
// - A stopped dataflow keeps the state of its last epoch and receives no more rows. Its downstream dataflows stop too.
// - Memory is checked after every step of a dataflow, or after a few milliseconds of steps if no limit is near.
// - Once an epoch is abandoned, no dataflow is called again.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/base/callback.h"
#include "weir/runtime/task_group.h"
#include "weir/streams/job/dataflow.h"
#include "weir/streams/job/dataflow_memory.h"
#include "weir/streams/job/dataflow_progress.h"
#include "weir/streams/job/job.h"
#include "weir/streams/job/time_slice.h"
#include "weir/streams/plan.h"
#include "weir/streams/source/source_rows.h"
#include "weir/streams/state/epoch_encoder.h"

namespace weir::streams {

class RowLoan;
class SnapshotPublisher;
class View;

class JobDataflows {
 public:
  // Every input of a dataflow is an earlier dataflow or one of `sources`, which outlive this object. `on_over_limit` wakes the
  // job, which may be idle at that time. `workers` may be null.
  JobDataflows(runtime::Environment& env, std::vector<std::unique_ptr<Dataflow>> dataflows,
               const std::vector<SourceDefinition>& sources, MemoryLimits limits, runtime::WorkerPool* workers,
               Callback<> on_over_limit);
  JobDataflows(const JobDataflows&) = delete;
  JobDataflows& operator=(const JobDataflows&) = delete;

  size_t size() const { return members_.size(); }
  Dataflow& operator[](size_t dataflow) const { return *members_[dataflow].dataflow; }
  // The tables persisted in the epoch log for a dataflow: its state tables, followed by its table of row issue counts.
  std::vector<Table*> tables(size_t dataflow) const;
  DataflowProgress& progress() const { return *progress_; }
  SnapshotPublisher& snapshots() const { return *snapshots_; }
  // The sources that some dataflow reads, in ascending order.
  std::vector<size_t> sources_read() const;
  bool reads_source(size_t source) const { return !source_readers_[source].empty(); }
  // The columns of a source that some dataflow reads, in ascending order.
  std::vector<size_t> columns_read(size_t source) const;

  // Call it before recovery.
  void enable_spilling(const SpillOptions& options, PartStore& parts);
  // Null if the dataflow does not spill.
  Spiller* spiller(size_t dataflow) const { return members_[dataflow].memory->spiller(); }
  // See RecoverySpill.
  Result<bool> spill_recovered_step();
  void cancel_spilling();
  // Called after recovery has filled the tables.
  void on_restored();
  // Starts charging the dataflows to the memory budget. An epoch still running kStopGrace after `stop` is abandoned.
  void start(runtime::StopToken stop, bool is_stored);

  // The phases of one epoch. The coroutines yield to the shard at the end of each time slice. change() may only queue its
  // calls, so that those of several batches are made together by run_calls().
  runtime::Task<void> change(size_t source, SourceRows* from, const SourceBatch* batch);
  void queue_change(size_t dataflow, size_t input, Batch rows) {
    calls_.push_back({dataflow, input, &source_rows_.emplace_back(std::move(rows))});
  }
  runtime::Task<void> run_calls();
  // Called when the job has been suspended, so that a small epoch runs in one piece.
  void begin_time_slice() { time_slice_.restart(); }
  // Loads the start of what an epoch needs into the CPU cache.
  void prefetch() const;
  runtime::Task<void> finish_epoch(const Frontier* at);
  // Runs other work on the tables, such as their conversion, on the shard and under the time limit of a call.
  Result<void> run_limited_step(FunctionRef<void()> step) const;
  // Workers may still be applying the changes of views afterwards. `is_catching_up` is as in View::lend_rows().
  void publish(const Frontier& at, bool is_catching_up);
  bool has_loans() const { return has_loans_; }
  // Waits for those workers. Call it before the next publish(), and before the tables of a view are used.
  runtime::Task<void> end_loans();
  // Encodes the changes of large tables on workers. The result must become a part of the next record.
  runtime::Task<std::vector<TakenChanges>> take_large_changes();
  // The number of changed rows that the shard would have to encode for views that are being read.
  size_t changes_of_read_views() const;
  void before_store();
  void on_durable(uint64_t epoch);
  // Moves rows to disk if memory is short. Call it at the end of an epoch.
  runtime::Task<void> spill();
  // Stops the dataflow that owns `table`, as if one of its own steps had failed to read a spilled row.
  void on_unreadable(const Table& table, const Error& error);

  void abandon() { is_interrupted_ = true; }
  // If true, the current epoch must be neither published nor stored.
  bool is_abandoned() const { return over_limit_.has_value() || grace_period_expired_ || is_interrupted_; }
  // If true, a call failed to read spilled rows, and the tables must not be stored even if the epoch was published.
  bool has_read_failure() const;
  const std::optional<OverLimit>& over_limit() const { return over_limit_; }
  // Whether the epoch should end, because its `record_bytes` of input or a dataflow's per-epoch state is large relative to the
  // memory limit.
  bool is_epoch_full(size_t record_bytes) const;
  // Whether every dataflow is so far below its limits that it may receive several batches between two checks.
  bool has_memory_headroom() const;
  // Whether the epoch must be stored now, because that frees memory or lets a sink send.
  bool needs_store() const;
  // Returns true if reading should pause until a sink has drained its backlog. May abandon the epoch.
  bool check_backpressure();
  // Frees operator state. Call it only after the job has stopped.
  void release_state();
  void set_idle();

  bool has_unsynced_output() const;
  bool needs_epoch(TimestampUs now) const;
  // False if the job has a sink or an alert.
  bool has_only_views() const { return has_only_views_; }

  // The reason that a dataflow has stopped, or nullopt if it runs.
  const std::optional<std::string>& stopped(size_t dataflow) const { return members_[dataflow].stopped; }
  void stop(size_t dataflow, std::string reason);
  // These may be called while a worker runs the dataflows.
  uint64_t bytes() const;
  uint64_t spilled_bytes() const;
  uint64_t late_rows() const;
  std::vector<StepStatistics> statistics(size_t dataflow) const;

 private:
  struct Reader {
    size_t dataflow;
    size_t input;
    std::vector<size_t> columns = {};  // the source columns that it reads, in ascending order
    bool takes_dead_letters = false;   // it receives SourceBatch::dead_letters instead of the rows
  };
  struct Member {
    std::unique_ptr<Dataflow> dataflow;
    std::vector<Reader> readers;
    std::optional<std::string> stopped;
    std::unique_ptr<DataflowMemory> memory;
    Frontier watermarks = {};  // only the watermarks are set, for the epoch that is being finished
    // The durations of recent calls, as a maximum that decays.
    Duration change_time = {};
    Duration finish_time = {};
    bool has_run = false;  // in the current slice
    std::shared_ptr<RowLoan> loan = {};
  };
  // A call of change(), or of finish_epoch() if `rows` is null.
  struct Call {
    size_t dataflow;
    size_t input;
    const Batch* rows;
  };
  struct Slice {
    bool has_headroom;
    uint64_t value_limit_bytes;
    size_t last_dataflow = 0;
    Result<void> last_result = {};
  };
  // What the shard reports while a worker runs the dataflows.
  struct StatusSnapshot {
    uint64_t bytes = 0;
    uint64_t spilled_bytes = 0;
    uint64_t late_rows = 0;
    std::vector<std::vector<StepStatistics>> statistics;
    MonoTime statistics_due;
  };
  bool can_run_on_worker(const Call& call) const;
  // The number of calls at the front of the queue that are made on the shard; 0 if a worker should continue.
  size_t count_inline_calls() const;
  // Makes one step of the first call, and returns how long that call has taken so far.
  Duration make_step();
  // Called before and after workers use the operators.
  void begin_work_on_workers();
  void end_work_on_workers();
  runtime::Task<void> run_slice_on_worker();
  void run_slice(Slice& slice);
  // Queues the calls that pass `changes` to the readers of `member`, before all other calls.
  void pass_changes(const Member& member, const std::vector<Batch>& changes);
  void pass_early_changes(const Member& member);
  // Null unless the member is a view whose rows a worker may borrow now.
  View* lender(const Member& member) const;
  // Returns false if the member should publish on the shard.
  bool publish_later(Member& member, const Frontier& at, bool is_catching_up);
  void start_loan(Member& member, std::shared_ptr<RowLoan> loan);
  static runtime::Task<void> run_loan(JobDataflows* self, const Member* member);
  static runtime::Task<void> take_on_worker(JobDataflows* self, TakenChanges* changes);
  bool must_spill_within_epoch() const;
  runtime::Task<void> spill_within_epoch();
  void check_grace_period();
  void on_overrun(size_t dataflow);

  runtime::Environment& env_;
  const MemoryLimits limits_;
  runtime::WorkerPool* const workers_;
  TimeSlice time_slice_;
  Callback<> on_over_limit_;
  std::optional<OverLimit> over_limit_;
  runtime::StopToken stop_;
  std::optional<MonoTime> stop_requested_at_;
  bool grace_period_expired_ = false;
  PartStore* parts_ = nullptr;
  bool is_interrupted_ = false;
  bool is_stored_ = false;  // the job has a log
  std::shared_ptr<SnapshotPublisher> snapshots_;
  std::vector<Member> members_;
  std::vector<std::vector<Reader>> source_readers_;  // indexed by source
  std::unique_ptr<DataflowProgress> progress_;
  bool has_only_views_ = true;

  std::deque<Call> calls_;
  std::deque<Batch> source_rows_;                  // the rows of the queued calls
  std::vector<std::vector<Batch>> early_changes_;  // of the last step of finish_epoch()
  Frontier finishing_;                             // the argument of finish_epoch()
  Duration call_time_ = {};                        // of the steps of the first call so far

  bool is_on_worker_ = false;  // a worker is running a slice
  StatusSnapshot status_snapshot_;
  std::optional<size_t> deferred_overrun_;
  bool has_loans_ = false;
  runtime::TaskGroup background_{env_.executor};
};

}  // namespace weir::streams
