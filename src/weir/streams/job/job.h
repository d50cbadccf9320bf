// Reads topics and keeps parts up to date, epoch by epoch, through crashes: one reader, one epoch log, one set of views that
// agree with each other at every read.
//
// Owner    engine, or a test. Shard    one, its own: a heavy query must not hold up a broker.
// Dir      docs/formats/epoch-log.md; a lock in it makes this the only writer.
// Holds    - state and positions are in one record: after a crash every record of the sources counts exactly once
//          - an epoch ends at kEpochRowsMax rows, kEpochBytesMax bytes or kEpochTimeMax, or after kEpochQuiet without a record
//          - when a part exceeds a memory limit, the current epoch is neither published nor stored and the job ends
// Errors   open: kLocked, kDiskError, kMalformedFile (damage that is no torn end). run: kOffsetOutOfRange (retention passed our
//          position), kUnknownTopicId (the topic was made anew), kLogTruncated... each with what the person can do.
//          kOutputTooLarge: see JobStatus::over_limit.
#pragma once

#include <memory>

#include "weir/client/cluster.h"
#include "weir/runtime/event.h"
#include "weir/streams/job/dataflow.h"
#include "weir/streams/memory_budget.h"
#include "weir/streams/plan.h"

namespace weir::streams {

using runtime::Task;

inline constexpr size_t kEpochRowsMax = 65'536;
inline constexpr size_t kEpochBytesMax = 8 << 20;
inline constexpr Duration kEpochTimeMax = 50ms;
inline constexpr Duration kEpochQuiet = 5ms;
inline constexpr Duration kStopGrace = 2s;
// A source with a WATERMARK clause that has had no records for this long no longer delays alerts that also read other sources.
inline constexpr Duration kSourceIdleAfter = 10s;

class Durability;
class JobInputs;

struct JobOptions {
  std::string dir;               // empty: nothing is kept, and every start begins anew
  uint64_t memory_max = 0;       // of one part; 0: no limit
  Duration idle_partition = 1s;  // a partition without news for that long does not hold event time up
  Duration sync_interval = 1s;   // epochs without an outbox; while catching up, epochs are stored no more often either
  std::string client_id = "weir-sql";
  MemoryBudget* budget = nullptr;  // of all jobs and queries; outlives the job. Null: none
  JobInputs* inputs = nullptr;     // the views of other jobs that it follows; outlives the job. Null: none

  // Bugs that the simulator must find. No configuration can set them.
  bool planted_position_before_state = false;
  bool planted_send_before_sync = false;
};

// A part that takes no more although the others go on.
struct StoppedDataflowStatus {
  std::string name;
  std::string reason;  // "it holds 600 MB, more than the 512 MB it may: ..."
};

// The part that ended its job by exceeding a memory limit.
struct OverLimit {
  std::string dataflow;
  std::string reason;         // "it holds 600 MB, more than the 512 MB that weir.sql.memory.max allows: ..."
  uint64_t bytes = 0;         // it needs at least this much to continue
  bool is_of_budget = false;  // false: of JobOptions::memory_max
};

struct JobStatus {
  Frontier frontier;  // of the last published epoch
  uint64_t durable_epoch = 0;
  uint64_t records = 0;         // since the start
  uint64_t late_rows = 0;       // left out: their windows were long over
  uint64_t tombstones = 0;      // records without a value: no rows
  uint64_t bad_records = 0;     // left out: not readable as rows
  std::string last_bad_record;  // "shop.events 3:4181020: field quantity: \"two\" is no integer"
  int64_t behind_records = -1;  // to the end of the topics; -1: not known yet
  uint64_t state_bytes = 0;
  std::vector<StoppedDataflowStatus> stopped;
  std::optional<Error> failure;         // why it stands still
  std::optional<OverLimit> over_limit;  // published rows stay readable; a new Job continues from the last stored epoch
  std::string failed_topic = {};        // if run() has ended because of one topic: it was recreated, or lost unread records
  bool is_catching_up = false;          // as in PartStatus
  std::vector<RowIssue> issues = {};    // only in the status of one part
};

class Job {
 public:
  // `env` and `cluster` are of the job's shard and outlive it. Parts are in order: views before what reads them.
  Job(runtime::Environment& env, client::Cluster& cluster, std::vector<SourceDefinition> sources,
      std::vector<std::unique_ptr<Dataflow>> dataflows, JobOptions options);
  ~Job();

  // Takes the directory and brings the parts to the last whole epoch that is stored. Parts whose plan_text is another than the
  // stored one must not be given: their state begins with a Job of their own.
  Task<Result<void>> open();
  // After open() of an empty directory, instead of run(): makes what the parts' tables hold durable, as the first epoch.
  Task<Result<void>> store_initial_state();
  // Reads until `stop`, then makes everything durable. An error of a topic that can pass is waited out, and in status().
  // An epoch that is still being computed kStopGrace after `stop` is abandoned.
  Task<Result<void>> run(runtime::StopToken stop);
  // For a job that does not run and never will: frees the state of its operators, and counts the rest against the budget.
  // Published rows stay readable, and nothing changes on disk.
  void release_state();

  JobStatus status() const;
  // The job has ended inside an epoch: its parts are in no consistent state, except for their published rows.
  bool has_abandoned_epoch() const;
  // As it is for one part: lag, failure, watermark and counts of rows are those of what the part reads, and its counts of
  // skipped and late rows survive restarts. For an unknown name, the status of the job.
  JobStatus status(std::string_view dataflow) const;
  // Of the last published epoch. For an unknown name, that of a part that has read nothing.
  DataflowStatus dataflow_status(std::string_view dataflow) const;
  // About how much memory the records take that are fetched but not read, once the job has not read for a while.
  uint64_t read_ahead_bytes() const;
  // Resolves when an epoch after `epoch` is published. Errors: kDeadlineExceeded, kCancelled.
  Task<Result<void>> published(uint64_t epoch, Deadline deadline, runtime::StopToken stop = {});
  // For the jobs that follow its views.
  const std::shared_ptr<Durability>& durability() const;
  // Ends an epoch soon although no record came: a part has something to store.
  void wake();

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace weir::streams
