// A streaming job: reads topics and maintains a set of dataflows epoch by epoch, with exactly-once state. The dataflows share
// their positions and one epoch log, so the views of a job are consistent with each other at every read.
//
// Owner: the engine, or a test.
//
// Shard: runs on the engine's shard, so that a heavy query cannot stall a broker. Long computations use JobOptions::workers.
//
// Format: the directory is described in docs/formats/epoch-log.md. A lock file in it ensures a single writer.
//
// Invariants:
// - State and positions are stored in one record, so after a crash every source record counts exactly once.
// - An epoch ends at kEpochRowsMax rows, kEpochBytesMax bytes or kEpochTimeMax, or after kEpochIdleTimeout without a record.
//   While views catch up, it may have a multiple of those bytes and that time.
// - If a dataflow exceeds a memory limit, the current epoch is neither published nor stored, and the job ends.
//
// Errors: open() returns kLocked, kDiskError, or kMalformedFile for corruption other than a torn tail. run() returns
// kOffsetOutOfRange if unread records were deleted or the log was truncated, and kUnknownTopicId if a topic was recreated; see
// set_resume_requests(). For kOutputTooLarge, see JobStatus::over_limit.
#pragma once

#include <map>
#include <memory>

#include "weir/chain/log_topic.h"
#include "weir/client/cluster.h"
#include "weir/protocol/weir/recovery_state.h"
#include "weir/runtime/event.h"
#include "weir/streams/job/dataflow.h"
#include "weir/streams/job/input_progress.h"
#include "weir/streams/job/job_status.h"
#include "weir/streams/job/replica_status.h"
#include "weir/streams/memory_budget.h"
#include "weir/streams/plan.h"
#include "weir/streams/planted_bug.h"
#include "weir/streams/resume_request.h"
#include "weir/streams/source/topic_progress.h"

namespace weir::runtime {
class WorkerPool;
}

namespace weir::streams {

inline constexpr size_t kEpochRowsMax = 65'536;
inline constexpr size_t kEpochBytesMax = 8 << 20;
inline constexpr Duration kEpochTimeMax = 50ms;
inline constexpr Duration kEpochIdleTimeout = 5ms;
inline constexpr Duration kStopGrace = 2s;
inline constexpr Duration kOwnershipLease = 2s;

class DurableEpochTracker;
class JobInputs;
class SchemaRegistries;
class SnapshotRetention;
class TopicReaders;
class RetainedState;   // retained_state.h
struct StateTransfer;  // state_transfer.h

// The tables of a stopped job, for a job that opens the same log.
struct ReusedState {
  std::shared_ptr<const RetainedState> retained = {};  // may be null
  // Only one job may adopt the tables, and only after the stopped job was destroyed. Any other copies the rows that it needs.
  bool copies_rows = false;
};

struct JobOptions {
  std::string dir;          // if empty, no state is stored, and every start begins from scratch
  uint64_t memory_max = 0;  // per dataflow; 0 means no limit
  // The fsync interval when no output is pending; also the minimum interval between state writes during catch-up.
  Duration sync_interval = 1s;
  MemoryBudget* budget = nullptr;  // shared by all jobs and queries; outlives the job; may be null
  JobInputs* inputs = nullptr;     // the upstream views in other jobs; outlives the job; may be null
  // Lets jobs share the fetching and decoding of a topic. Outlives the job. If null, the job reads alone.
  TopicReaders* readers = nullptr;
  SchemaRegistries* schemas = nullptr;     // outlives the job; may be null if no source uses a registry
  runtime::WorkerPool* workers = nullptr;  // outlives the job; if null, everything runs on the job's shard
  Callback<> on_published = {};            // called after each epoch has become visible
  uint64_t spill_max = 0;                  // weir.sql.spill.max, per dataflow; 0 disables spilling
  // If it has a name, the epoch log is in this topic, and `dir` is an existing directory that is used only for spilling.
  chain::LogTopic state_topic = {};
  bool keeps_only_results = false;  // the job only follows, and loads just the tables that readers see

  // Whether a process of the previous release may read `state_topic`. If empty, none does.
  Callback<bool> has_previous_readers = {};
  SnapshotRetention* snapshots = nullptr;  // outlives the job; if null, snapshots never expire
  std::string spill_dir = {};              // an existing directory, for a job without `dir`
  Callback<bool> is_suspended = {};        // while it returns true, the job takes no input and begins no epoch
  PlantedBug planted = PlantedBug::kNone;
};

class Job {
 public:
  // `env` and `cluster` belong to the job's shard and outlive the job. `dataflows` is in dependency order.
  Job(runtime::Environment& env, client::Cluster& cluster, std::vector<SourceDefinition> sources,
      std::vector<std::unique_ptr<Dataflow>> dataflows, JobOptions options);
  ~Job();

  // Locks the directory and restores the dataflows to the last complete stored epoch. The plan_text() of each dataflow must equal
  // the stored one; a changed dataflow needs a new job. If a source starts at the log end or at a time, its start offsets
  // are stored now, or as soon as the brokers respond. If `reused` has all rows that the job needs, they are not read from the
  // log.
  Task<Result<void>> open(ReusedState reused = {});
  // Whether the tables of a job that has stopped equal its last stored epoch.
  bool equals_log() const;
  // The tables of a job that has stopped and, with a state topic, was released. Null unless they equal its last stored epoch.
  std::shared_ptr<const RetainedState> retain_state();
  // Lets the next open() of the directory skip the log, if the job has stopped and has spilled. Gives up at `deadline`.
  Task<void> save_spill_cache(MonoTime deadline);
  // Instead of open(): reads the tables from the log, which may have further dataflows. A directory is neither locked nor
  // changed, and a topic is taken over as `member`.
  Task<Result<std::shared_ptr<const RetainedState>>> read_state(std::string member, client::Patience patience);
  // Instead of open(): initializes the empty log from the state of another job. Returns JobOptions::state_topic with its start
  // offset. Errors: kInvalidArgument if that state does not fit or cannot be converted; also those of write_state_to().
  Task<Result<chain::LogTopic>> write_first_state(const StateTransfer* transfer, client::Patience patience);
  // Rewrites a log that is much larger than the tables. For a job that owns its log and will not run again; run() does so by
  // itself. Call it before run(), or if equals_log().
  Task<Result<void>> compact_log(client::Patience patience);
  // Stores the current content of the dataflows' tables durably as the first epoch. Call it instead of run(), after open() of an
  // empty directory.
  Task<Result<void>> store_initial_state();
  // Call it before run(), which then continues across the gaps of all topics if a dataflow has not applied its request yet. The
  // readers of those topics report a RowIssue.
  void set_resume_requests(ResumeRequests requests);
  // Call it before run(). Partitions of the topic that have no stored position begin at these offsets instead of at their start,
  // so that run() notices if those records were deleted.
  void set_first_offsets(const std::string& topic, Uuid id, const std::vector<int64_t>& offsets);
  // Call it before run(). The job omits the records of a keyed source that were superseded before `ends`, as if the topic
  // had been compacted. It reads them once more to find out which, before its first epoch.
  void omit_superseded_records(const std::string& topic, const TableEnds& ends);
  // Call it before run(), for each recovery that the job's stored state predates, oldest first. Does nothing if the job has
  // followed it before. Otherwise no position stays beyond a fork, and the readers of lost records report a RowIssue. Returns the
  // effects by dataflow, or nullopt. Store them before run(), whose first epoch has the change.
  std::optional<std::map<std::string, std::vector<RecoveryEffect>>> follow_recovery(const Recovery& recovery);
  Uuid state_topic_id() const;
  // Reads until `stop`, then makes everything durable. Transient errors of a topic are retried and reported in status(). An epoch
  // that is still being computed kStopGrace after `stop` is abandoned.
  Task<Result<void>> run(runtime::StopToken stop);
  // Frees the operator state of a job that will not run again. The remaining memory still counts against the budget. Published
  // rows stay readable, and nothing changes on disk.
  void release_state();

  // With JobOptions::state_topic, open() reads the log to its current end and writes nothing; the dataflows can be read
  // afterwards. The job may then follow(), and must take_over() before run(). If another owner takes over, run() fails and
  // ReplicaStatus::is_fenced is set. After any error of these functions the job must be reopened, except that readers may
  // still use it. Errors of open() and follow(): also those of chain::TopicLog. kInvalidArgument or kUnsupportedFeature: this
  // program cannot read the state.
  //
  // Makes a running or later open() fail with kCancelled.
  void cancel_open();
  // Applies the epochs that the owner stores, until `stop`. Observers of views see their changes, and on_published is called
  // after each epoch and whenever ReplicaStatus::is_released changes. May be called again.
  Task<Result<void>> follow(runtime::StopToken stop);
  // Reads the rest of the log and fences the previous owner. `member` names this process in the log. Only now are the dataflows
  // restored beyond what readers see (Dataflow::on_restored). With JobOptions::keeps_only_results or after release_state(), the
  // job then owns the log but cannot run. The log must be initialized.
  Task<Result<void>> take_over(std::string member, client::Patience patience);
  // Resolves once it is known that this job was the owner at most kOwnershipLease ago; at once without a state topic. Any task
  // may call it, and must do so before each request that has an external effect. Errors: kProducerFenced, kCancelled.
  Task<Result<void>> confirm_ownership(runtime::StopToken stop);
  // Closes the log, and tells the next owner that this one has stopped. Call it before destruction, when no other call is running
  // except confirm_ownership(). Readers may still use the job afterwards.
  Task<void> release(client::Patience patience);
  // Initializes `topic` with all rows of the tables, and returns it with its start offset. Call it after open() of a topic that
  // is not initialized, without take_over(); or after run() has failed with ReplicaStatus::is_lost. Errors: kProducerFenced if
  // another process has initialized it, or is trying to; kInvalidArgument if the job has abandoned an epoch or lacks tables.
  // Sink writers and dispatchers must have stopped.
  Task<Result<chain::LogTopic>> write_state_to(chain::LogTopic topic, client::Patience patience);
  ReplicaStatus replica_status() const;
  // Whether a process of the previous release may take over the job.
  bool has_previous_readers() const;

  JobStatus status() const;
  // The positions of a durable epoch. If the last stored epoch is not durable yet, they may be those that an earlier call saw.
  std::vector<Position> durable_positions();
  // Whether the job ended inside an epoch. Its dataflows are then inconsistent, except for their published rows.
  bool has_abandoned_epoch() const;
  // The status of one dataflow: lag, failure, watermark and row counts refer to its own inputs, and its counts of skipped and
  // late rows survive restarts. For an unknown name, returns the status of the job.
  JobStatus status(std::string_view dataflow) const;
  // Returns the status as of the last published epoch. For an unknown name, returns the status of a dataflow that has read
  // nothing.
  DataflowStatus dataflow_status(std::string_view dataflow) const;
  // See Dataflow::statistics(). May be a fraction of a second old while the job is computing. Empty for an unknown name.
  std::vector<StepStatistics> statistics(std::string_view dataflow) const;
  // Estimates the memory that prefetched records occupy when the job has paused reading.
  uint64_t read_ahead_bytes() const;
  // The current size of the fetch buffers and of the epoch log's write buffer.
  uint64_t buffer_bytes() const;
  // Returns the tracker through which downstream jobs wait for durable epochs.
  const std::shared_ptr<DurableEpochTracker>& durable_epoch_tracker() const;
  // For downstream jobs; see InputControl. None of these changes a result.
  InputProgress input_progress(std::string_view dataflow) const;
  void request_barrier(std::string_view dataflow, MonoTime after) const;
  std::vector<JobListener*>& listeners() const;
  // Forces an epoch even if there is no new input, so that a dataflow can persist pending state.
  void wake();

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace weir::streams
