// Fills the tables of a job from the epoch log in its topic, and applies the epochs that another owner stores.
//
// Owner: the job. One call runs at a time.
//
// Shard: runs on the job's shard, and yields to it within a frame.
//
// Invariants:
// - After load(), the tables that readers see change together, once for each stored epoch. The others change in steps.
// - After load(), sorted tables keep their order, so a takeover does nothing that is proportional to the state.
// - No dataflow is run, so nothing is sent.
#pragma once

#include <string>
#include <vector>

#include "weir/base/callback.h"
#include "weir/streams/job/job_dataflows.h"
#include "weir/streams/state/pending_parts.h"
#include "weir/streams/state/replay.h"
#include "weir/streams/state/topic_epoch_store.h"

namespace weir::streams {

class JobFollower {
 public:
  struct Callbacks {
    Callback<> on_epoch;   // the tables that readers see have reached recovered()
    Callback<> on_change;  // after load(): an epoch is visible, or the log was released or taken over
    PendingParts::CreateFile create_file;
  };
  // `catalog` describes `dataflows`. The references outlive this object.
  JobFollower(runtime::Environment& env, JobDataflows& dataflows, TopicEpochStore& log, LogCatalog catalog, Callbacks callbacks);

  // From now on, only the tables that readers see are filled. The others may be destroyed.
  void keep_only_results();
  bool has_only_results() const { return has_only_results_; }

  // In the order of the catalog; null for a table that is not filled.
  const std::vector<Table*>& tables() const { return tables_; }
  // Call it before load() if the tables have the rows of `progress`, and the log is positioned after it.
  void resume(const LogProgress& progress) { replay_.resume(progress); }
  LogProgress progress() const { return replay_.progress(); }
  // Whether the tables reflect exactly the frames that were read.
  bool is_between_epochs() const { return !is_applying_ && parts_.is_empty(); }

  // See Job::open(), Job::cancel_open(), Job::follow() and Job::take_over().
  runtime::Task<Result<void>> load();
  void cancel_load() { load_stop_.request_stop(); }
  bool is_load_cancelled() const { return load_stop_.stop_requested(); }
  runtime::Task<Result<void>> follow(runtime::StopToken stop);
  runtime::Task<Result<void>> take_over(std::string member, client::Patience patience);

  const LogCatalog& catalog() const { return catalog_; }
  Recovered recovered() const { return replay_.recovered(); }
  // Whether the log has the state of dataflows that this job lacks. The first stored epoch would drop it.
  bool has_other_dataflows() const { return replay_.stored_dataflows() > catalog_.dataflows.size(); }

 private:
  runtime::Task<Result<void>> read_to_end(client::Patience patience);
  runtime::Task<Result<void>> apply(chain::Frame frame, runtime::StopToken stop);
  // Applies a data frame, after its parts if it is the record of an epoch.
  runtime::Task<Result<void>> apply_data(ByteView body, runtime::StopToken stop);
  runtime::Task<Result<void>> apply_rows(ByteView body, runtime::StopToken stop);
  // Applies the deferred rows of a part, which their dataflows hide from readers.
  runtime::Task<Result<void>> apply_hidden_results();
  void restore_results(const std::vector<Replay::Rows>& deferred);
  Result<void> check_new_catalog(size_t stored_tables_before) const;
  // Charges the tables to the budget, spills them if necessary, and yields. Gives up spilling at `stop`.
  runtime::Task<Result<void>> spill(runtime::StopToken stop);
  // Applies the deferred rows, and makes the epoch visible.
  Result<void> publish();

  JobDataflows& dataflows_;
  TopicEpochStore& log_;
  const LogCatalog catalog_;
  const Callbacks callbacks_;
  // In the order of the catalog: the tables, or null for those that are not filled; and the dataflow of each that readers see.
  std::vector<Table*> tables_;
  std::vector<ReplicatedResult*> result_owners_;
  Replay replay_;
  PendingParts parts_{callbacks_.create_file};
  TimeSlice time_slice_;
  runtime::StopSource load_stop_;
  bool has_only_results_ = false;
  bool is_loaded_ = false;
  bool is_applying_ = false;       // stays set after an error
  bool was_released_ = true;       // as last reported
  int64_t spill_delay_bytes_ = 0;  // nothing is spilled until frames of this size have been applied
};

}  // namespace weir::streams
