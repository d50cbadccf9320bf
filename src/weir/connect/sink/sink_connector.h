// The interface between the writer of a connector sink and the external system that it writes to (the target).
//
// The writer calls open(), and then begin(), write() for each batch and commit() for each commit. After any error it destroys the
// connector, which must abandon an open commit, and continues with a new one. open() then shows whether the commit took effect.
//
// Owner: ConnectorSinkWriter, or the statement that calls check().
//
// Shard: the job's shard, which all jobs share. Long computations belong in Offload.
//
// Each connector guarantees that the rows of a commit and its SinkProgress become visible atomically, and only if the target
// still has the previous progress. The exception is a target that stores no progress: it may get a commit again, or a part of it.
//
// Errors: the writer retries all but those that need a decision of the user: kUnsupportedFeature, and the SQLSTATEs
// kObjectNotInPrerequisiteState, kDuplicateTable and kInvalidParameterValue unless they come from the target.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "weir/base/error.h"
#include "weir/base/time.h"
#include "weir/columnar/batch.h"
#include "weir/runtime/stop.h"
#include "weir/runtime/task.h"

namespace weir::streams {
struct SpillOptions;
}

namespace weir::connect {

// Identifies the last commit of a sink. The connector stores it in the target, by the sink's name, without interpreting it.
struct SinkProgress {
  std::string id;       // random, different for each commit; empty if the target has no commit of this sink
  uint64_t number = 0;  // increases with each commit, also when the sink is rebuilt
  std::string offsets;  // the text of a TargetPosition, if the sink can resume from it; one line of ASCII
};

struct SinkTarget {
  SinkProgress progress;
  // Whether the first commit of a new sink would remove the rows that it lacks. That commit then waits until the sink has caught
  // up, so that readers of the target never see a partial result.
  bool replaces_rows = false;
};

// The size of one request, for a target that gets a commit in several. Zeros if it does not, or in the state of release 0.5.0.
struct BatchLimits {
  int64_t rows = 0;
  int64_t bytes = 0;

  bool allow(int64_t request_rows, int64_t request_bytes) const { return request_rows <= rows && request_bytes <= bytes; }
};

struct SinkCommit {
  std::string previous_id;  // SinkProgress::id that the target must have
  SinkProgress progress;
  // The sink is new, was rebuilt or has lost its state, and its result starts over with this commit. False if it resumes from the
  // offsets in the target.
  bool starts_over = false;
  // Set if the rows are appended ones that have numbers in this series. A cluster that continues from a copy of the state gives
  // the next rows the same numbers as the original did.
  std::string series = {};
  uint64_t first_number = 0;
  bool is_retry = false;  // it has only rows that the target has rejected before
  // Those that it rejects again are to blame, by streams::Acceptances, or because the user wants an outcome now.
  bool blames_rows = false;
  BatchLimits requests = {};  // as when the commit was sealed, so that a repeated request keeps its key
};

// A row that the target cannot store.
struct RejectedRow {
  uint32_t row = 0;  // in the batch
  Error error;
};

// Positions count the copies of a commit's rows.
struct PositionRange {
  uint64_t first = 0;
  uint64_t count = 0;

  uint64_t end() const { return first + count; }
  friend bool operator==(const PositionRange&, const PositionRange&) = default;
};

// How far a commit has been delivered. For a target that stores no progress it outlives a connector, but not its writer.
struct PartialCommit {
  std::string id;
  uint64_t rows = 0;  // delivered or rejected
  // The last request that the target has rejected, and that is sent in halves instead. The rows before it are delivered or
  // rejected. Empty if there is none.
  PositionRange split = {};
  std::vector<PositionRange> rejected = {};
  uint64_t refusals = 0;      // of requests, since the target last accepted a row
  bool has_accepted = false;  // a row, since it last rejected a request that was not a half
  // Until then, the next request is not split or skipped, because the target may have stored it without saying so.
  MonoTime in_doubt_until = {};
  MonoTime retry_at = {};  // the target has asked for no request before this time
};

class PartialCommits {
 public:
  // That of the open commit.
  virtual PartialCommit& partial() = 0;
  // Applies on_error to some of `rows`. If it succeeds, the connector adds their positions to partial(), and continues.
  virtual runtime::Task<Result<void>> reject(const columnar::Batch* rows, std::vector<RejectedRow> rejected,
                                             runtime::StopToken stop) = 0;
  // The target may have stored a request without saying so. Sets PartialCommit::in_doubt_until.
  virtual void doubt() = 0;
  // Makes its `split` and `rejected` durable.
  virtual runtime::Task<Result<void>> store_partial(runtime::StopToken stop) = 0;

 protected:
  ~PartialCommits() = default;
};

class SinkConnector {
 public:
  virtual ~SinkConnector() = default;

  // Validates the options and the target for CREATE SINK, and changes nothing. `is_new` is as for open(). Returns a warning about
  // the target or the rows that it already has, or an empty string.
  virtual runtime::Task<Result<std::string>> check(bool is_new, runtime::StopToken stop) = 0;
  // After check() or open() of a new sink: what it would do to the rows of the target, although no option asks for that.
  enum class DefaultEffect : uint8_t { kNone, kUpdatesRows, kReplacesRows };
  virtual DefaultEffect default_effect() const { return DefaultEffect::kNone; }
  // The option that chooses instead, with its values.
  virtual std::string_view existing_rows_choice() const { return ""; }
  // Connects and reads the progress. If `is_new`, the sink has no acknowledged commit, and the table may be created or extended.
  virtual runtime::Task<Result<SinkTarget>> open(bool is_new, runtime::StopToken stop) = 0;

  // A commit may have no rows. If the target no longer has `previous_id`, begin() or commit() returns a transient error.
  virtual runtime::Task<Result<void>> begin(SinkCommit commit, runtime::StopToken stop) = 0;
  // - Append-only sink: all weights are 1.
  // - With a key: a key occurs once per commit. Weight 1 inserts or replaces its row, and -1 deletes it and has the old row.
  // - Otherwise: a row occurs once per commit, and its weight is the number of copies to add or remove.
  // - With SinkRows::has_states, either occurs once per call instead, and the calls take effect in their order.
  // Returns the rows that it skipped. The writer keeps them for another attempt, or fails without calling commit().
  virtual runtime::Task<Result<std::vector<RejectedRow>>> write(const columnar::Batch* rows, runtime::StopToken stop) = 0;
  // Follows the last write(), for a connector that postpones rows. If it returns true, it has skipped some of those, and
  // skipped_rows() is called for each batch, with the number of the commit's rows that precede it and its size.
  virtual runtime::Task<Result<bool>> finish_writes() { co_return false; }
  virtual runtime::Task<Result<std::vector<RejectedRow>>> skipped_rows(uint64_t first, uint32_t count) {
    co_return std::vector<RejectedRow>();
  }
  // The changes of the open commit that the target has dropped without an error.
  virtual uint64_t suppressed_changes() const { return 0; }
  // Whether the target has accepted a row of the open commit together with those that it has rejected, or after them. Asked only
  // if it has accepted any.
  virtual bool has_accepted_since_refusal() const { return true; }
  virtual runtime::Task<Result<void>> commit(runtime::StopToken stop) = 0;
  // Called after each 30 seconds without a commit.
  virtual runtime::Task<void> on_idle() { co_return; }
  // Reorganizes the target without changing its rows. Called after each commit and after on_idle(). A failure is a warning().
  virtual bool needs_maintenance() const { return false; }
  virtual runtime::Task<void> maintain() { co_return; }

  // For a connector that buffers rows or has an index. The limit is set before open(); the usage counts toward the sink's memory.
  virtual void limit_memory(size_t bytes, const streams::SpillOptions& spill) {}
  virtual size_t memory_bytes() const { return 0; }
  // Called before open().
  virtual void continue_from(PartialCommits& commits) {}
  // A problem that did not prevent the last open() or commit(). Empty if there is none.
  virtual std::string warning() const { return {}; }
};

}  // namespace weir::connect
