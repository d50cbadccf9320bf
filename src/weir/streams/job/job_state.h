// The private state of a Job. job.cc implements opening and status; job_run.cc implements the main loop;
// job_recovery.cc follows recoveries; retained_state.cc and state_transfer.cc move tables between jobs.
// JobLog writes the epochs that StoreSchedule chooses, and JobPhase is the life cycle.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/streams/job/directory_job_log.h"
#include "weir/streams/job/idle_timer.h"
#include "weir/streams/job/input/input_control.h"
#include "weir/streams/job/job.h"
#include "weir/streams/job/job_dataflows.h"
#include "weir/streams/job/job_follower.h"
#include "weir/streams/job/job_phase.h"
#include "weir/streams/job/job_watermarks.h"
#include "weir/streams/job/store_schedule.h"
#include "weir/streams/job/topic_job_log.h"
#include "weir/streams/memory_budget.h"
#include "weir/streams/source/source_feed.h"
#include "weir/streams/source/topic_readers.h"
#include "weir/streams/state/spill_cache.h"

namespace weir::streams {

struct Job::State final : PartStore {
  State(runtime::Environment& environment, client::Cluster& cluster, std::vector<SourceDefinition> definitions,
        std::vector<std::unique_ptr<Dataflow>> initial_dataflows, JobOptions job_options);

  JobLog::Options log_options();
  LogCatalog log_catalog() const;
  void enable_spilling();
  Task<Result<void>> open(ReusedState reused);
  Task<Result<void>> open_directory(std::optional<LogProgress> known);
  // The tables that recovery fills, in the order of the catalog. The others are null.
  const std::vector<Table*>& filled_tables() const { return follower != nullptr ? follower->tables() : tables; }
  // Fills them without reading the log, and returns how far it is reflected. Nullopt if that is impossible.
  Task<Result<std::optional<LogProgress>>> reuse_tables(ReusedState reused);
  Task<Result<void>> copy_rows(const Table* from, Table* to);
  // Spills tables that are being filled outside an epoch, and yields if `slice` has expired.
  Task<Result<void>> spill_filled(TimeSlice* slice);
  // Adopted tables keep the versions that readers have built, which their new views must maintain.
  void resume_snapshots();
  bool equals_log() const;
  LogProgress stored_progress() const;
  CachedJob cached_job() const;
  std::shared_ptr<const RetainedState> retain(LogProgress progress);
  // Returns the tables to store for one dataflow of a new job.
  Task<Result<std::vector<Table*>>> transfer_tables(const StateTransfer* transfer, size_t dataflow, runtime::StopToken stop);
  Task<Result<void>> convert_tables(const StateTransfer* transfer, size_t dataflow, runtime::StopToken stop);
  // Prepares the job to run from a stored epoch.
  void restore(const Recovered& recovered);
  // The part of restore() that the status reflects.
  void adopt_epoch(const Recovered& recovered);
  void on_followed_epoch();
  Task<Result<void>> take_over(std::string member, client::Patience patience);
  Task<Result<chain::LogTopic>> write_state_to(chain::LogTopic topic, client::Patience patience);
  // The error that keeps the job from running or from storing its state.
  std::optional<Error> blocking_error() const;
  static std::vector<Position> known_positions(const std::vector<StoredPosition>& positions);
  Task<Result<void>> run(runtime::StopToken stop);
  // Sums over all dataflows. A list of objects needs them for each, so they are kept for one turn of the event loop.
  struct Totals {
    MonoTime turn;
    uint64_t epoch = UINT64_MAX;
    uint64_t late_rows = 0;
    uint64_t state_bytes = 0;
    uint64_t spilled_bytes = 0;
  };
  mutable Totals totals = {};
  JobStatus status(bool reuses_totals = false) const;
  std::optional<size_t> find_dataflow(std::string_view name) const;
  DataflowStatus dataflow_status(size_t dataflow) const;
  bool is_stale(SourceFeed::Sources of) const;

  // Retries store_start_offsets() until it succeeds or `stop` is requested. Errors are fatal.
  bool is_suspended() const { return options.is_suspended && options.is_suspended(); }
  Task<Result<void>> wait_for_start_offsets(runtime::StopToken stop);
  // Applies the new ones among `resume_requests`, and retries until that succeeds or `stop` is requested. The next stored epoch
  // has the positions, the gaps and the IDs of the requests.
  Task<void> apply_resume_requests(runtime::StopToken stop);
  void report_gap(const SourceFeed::PassedGap& gap);
  // Makes positions that were stored on another cluster valid here.
  void move_to_forks(const Recovery& recovery);
  // Runs one epoch: reads records, computes and publishes the results, and writes the epoch's record. Errors are fatal.
  Task<Result<void>> run_epoch(runtime::StopToken stop);
  Task<Result<void>> read_records(runtime::StopToken stop);
  // Returns false if the next epoch should begin now. Otherwise sets `idle_timer`.
  bool should_wait(const runtime::StopToken& stop);
  // With many jobs, the state of one has left the CPU cache by its next epoch.
  void prefetch() const;
  // When the next epoch must begin if no records arrive, and when to ask the dataflows again.
  struct IdleWait {
    MonoTime epoch_at;
    MonoTime poll_at;
  };
  IdleWait idle_wait() const;
  // Passes the rows in `taken` to the dataflows.
  Task<void> process_taken();
  Task<Result<void>> end_epoch(bool is_last, runtime::StopToken stop);
  Task<Result<void>> store(std::vector<StoredPosition> positions, runtime::StopToken stop);
  Task<bool> store_part(std::vector<Table*> changed, runtime::StopToken stop) override;
  // Retries while the disk is full. Returns false if `stop` has ended that.
  Task<Result<bool>> write_prepared(runtime::StopToken stop);
  EpochHeader epoch_header() const;
  // Determines the start offsets of the sources that start at the log end or at a time, and stores them durably.
  Task<Result<void>> store_start_offsets(client::Patience patience);
  // Stores the positions and the tables durably, as an epoch of their own. May be retried.
  Task<Result<void>> store_before_first_epoch(client::Patience patience = {});
  // Begins a compaction of the log if one is due. Returns whether one is in progress.
  bool update_compaction();
  StoreDemand store_demand() const;
  bool is_catching_up() const;
  bool has_changes() const;
  void log_bad_records();
  // Calls on_durable() on the dataflows. This happens only between two epochs.
  void notify_durable();
  Task<void> end();
  // Wakes the main loop if it is waiting for records or for a sink.
  void interrupt();
  void release_state();
  bool is_following() const { return follower != nullptr && !phase.has_reached(JobPhase::kReady); }

  TimestampUs wall_us() const { return env.clock.wall_ms() * 1000; }
  MonoTime now() const { return env.executor.now(); }

  runtime::Environment& env;
  const std::vector<SourceDefinition> sources;
  const JobOptions options;
  JobWatermarks watermarks;
  JobDataflows dataflows;
  const std::unique_ptr<TopicReaders> own_readers;  // null if JobOptions::readers is set
  SourceFeed feed;
  InputControl input_control;
  std::vector<SourceFeed::Input> taken;  // not yet passed to the dataflows
  std::vector<Table*> tables;            // the tables of all dataflows, in order

  ResumeRequests resume_requests;
  Frontier frontier;
  std::vector<StoredPosition> stored_positions;
  // For Job::durable_positions(): what it has last returned, and the positions of a later epoch that was not durable yet.
  std::vector<Position> durable_positions;
  std::optional<std::pair<uint64_t, std::vector<Position>>> unsynced_positions;
  uint64_t records = 0;                // records in published epochs
  uint64_t epoch_records = 0;          // records of the current epoch
  std::optional<Error> failure;        // the fatal error that ended the job
  std::optional<Error> epoch_failure;  // why the current epoch was abandoned

  JobPhase phase;
  IdleTimer idle_timer{env.executor, [this] { interrupt(); }};
  bool is_paused = false;  // a sink's backlog keeps the current epoch from reading
  MonoTime epoch_finished_at;
  bool is_woken = false;
  bool is_released = false;  // see Job::release_state()
  bool has_unstored_start = false;
  uint64_t bad_records_logged = 0;
  MonoTime bad_records_logged_at;

  // Exactly one of them exists, and is `log`.
  const std::unique_ptr<DirectoryJobLog> directory_log;
  const std::unique_ptr<TopicJobLog> topic_log;
  JobLog& log;
  StoreSchedule schedule;
  std::unique_ptr<JobFollower> follower;  // exists with `topic_log`
  uint64_t notified_durable_epoch = 0;
};

}  // namespace weir::streams
