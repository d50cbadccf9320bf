// The views of other jobs that a job subscribes to. For each view, an input dataflow stores a copy of the needed rows. In each
// epoch that dataflow emits the difference between its copy and the view.
//
// Owner: the object that owns the job. The job owns the input dataflows. All jobs involved are on one shard.
//
// Invariants:
// - An epoch reads all attached views at one instant, so the views of one upstream job are consistent with each other. After
//   keep_versions(), InputControl may instead choose an earlier version of each view.
// - A downstream job never slows a view down. If it lags, it skips intermediate states.
// - The job stores an epoch only after wait_until_durable(), so recovery never moves it backwards.
// - A view is detached before it is destroyed.
#pragma once

#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "weir/base/callback.h"
#include "weir/runtime/environment.h"
#include "weir/streams/job/dataflow.h"
#include "weir/streams/job/durable_epoch_tracker.h"
#include "weir/streams/job/input/view_versions.h"
#include "weir/streams/view/needed_rows.h"
#include "weir/streams/view/view_layout.h"

namespace weir::streams {

class Job;
class View;

struct UpstreamView {
  View* view = nullptr;               // null if there is no view to subscribe to
  const Job* job = nullptr;           // null for a view that no job maintains, which is always current and is never stored
  std::optional<Error> stopped = {};  // why the view's job is not running
  bool is_required = false;           // the job does not start from its stored rows while `view` is null
};

class JobInputs {
 public:
  // How long a stopping job waits for its upstream jobs.
  static constexpr Duration kSyncWaitAtStop = 5s;
  // A longer wait fails the job. This breaks deadlocks between jobs, which the previous versions of replaced views can cause.
  static constexpr Duration kSyncWaitMax = 60s;

  // `wake` is called when the job has new input.
  explicit JobInputs(Callback<> wake) : wake_(wake) {}
  JobInputs(const JobInputs&) = delete;
  JobInputs& operator=(const JobInputs&) = delete;

  // Returns the dataflow for the next input. It must precede its readers in the job, and be destroyed before this object.
  std::unique_ptr<Dataflow> add(ViewLayout layout, NeededRows needed = {});
  bool is_empty() const { return inputs_.empty(); }

  // Subscribes to a view, unless its layout differs from that of the input.
  void attach(size_t input, UpstreamView upstream);
  // The input's copy of the view's rows, in the format of stored_rows.h.
  const Table& stored_rows(size_t input) const;
  // Unsubscribes from the views of `job`.
  void detach(const Job& job);
  // Unsubscribes from all views, once the job has ended.
  void close();
  // Returns false while an input has neither stored rows nor an attached view, because the job would treat the input as empty.
  bool can_start() const;

  // Waits until the changes consumed so far are durable upstream. Errors: kUnavailable; the job must then be reopened.
  runtime::Task<Result<void>> wait_until_durable(runtime::Environment* env, runtime::StopToken stop);
  // `abandon` is called if a view is detached during a comparison whose rest does not fit into memory. The job must then be
  // reopened.
  void on_interrupted(Callback<> abandon) { abandon_ = abandon; }
  bool needs_reopen() const { return needs_reopen_; }

  // The remaining functions are for InputControl.
  // `wakeups` is notified when an upstream job has made progress.
  void set_executor(runtime::Executor& executor, runtime::WaitQueue& wakeups);
  size_t size() const { return inputs_.size(); }
  const std::string& name(size_t input) const;
  bool is_attached(size_t input) const;
  // Null unless the input's versions are those of an attached job.
  const Job* followed_job(size_t input) const;
  // The next epoch applies the rows up to the current version.
  ViewVersions& versions(size_t input) const;
  InputProgress latest_progress(size_t input) const;
  void request_barrier(size_t input, MonoTime after) const;
  // Whether an upstream job has passed a barrier that the copies do not reflect.
  bool has_new_barrier() const;
  void keep_versions();
  bool keeps_versions() const { return keeps_versions_; }
  // Whether a view is new or has changed too much, so that only take_latest() advances its copy.
  bool needs_comparison() const;
  // Makes the next epoch read the views as they are then.
  void take_latest() { takes_latest_ = true; }
  // When the oldest change arrived that the next epoch does not apply, and for all inputs the epoch that preceded it.
  std::optional<MonoTime> waiting_since(size_t input) const;
  uint64_t oldest_waiting_epoch() const;

 private:
  class Input;
  enum class Stage : uint8_t { kIdle, kComparing, kConsumed };

  // Performs one step of reading the inputs for this epoch.
  Step read_changes();
  // Called before an input switches views, because a partially applied diff is inconsistent.
  void finish_comparison();

  void require_durable(const Input& input);

  Callback<> wake_;
  Callback<> abandon_;
  runtime::Executor* executor_ = nullptr;
  runtime::WaitQueue* wakeups_ = nullptr;
  bool keeps_versions_ = false;
  bool takes_latest_ = false;
  uint64_t epoch_ = 0;  // the last one of this job
  std::vector<Input*> inputs_;
  Stage stage_ = Stage::kIdle;
  // The epoch that each upstream job must make durable.
  std::vector<std::pair<std::shared_ptr<DurableEpochTracker>, uint64_t>> required_epochs_;
  bool needs_reopen_ = false;
  Result<void> comparison_;  // of finish_comparison(); the job's next step reports an error
};

}  // namespace weir::streams
