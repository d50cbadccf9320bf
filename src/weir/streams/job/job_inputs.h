// The views of other jobs that a job follows. Each is a part of the job: a stored copy of the view's rows, whose changes in an
// epoch are the difference to the view.
//
// Owner       whoever owns the job; the job owns the parts. All jobs involved are on one shard.
// Invariants  - an epoch takes all attached views at one instant, so views of one upstream job agree with each other
//             - a follower never slows a view: if it lags, it skips intermediate states
//             - the job stores an epoch only after wait_until_durable(), so recovery never takes it backwards
//             - a view is detached before it is destroyed
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "weir/base/callback.h"
#include "weir/runtime/environment.h"
#include "weir/streams/job/dataflow.h"
#include "weir/streams/job/durability.h"
#include "weir/streams/view/view_layout.h"

namespace weir::streams {

class Job;
class View;

struct UpstreamView {
  View* view = nullptr;  // null: none
  const Job* job = nullptr;
  std::optional<Error> stopped = {};  // why its job does not run
};

class JobInputs {
 public:
  // How long a stopping job waits for the jobs that it follows.
  static constexpr Duration kSyncWaitAtStop = 5s;
  // Longer waits fail the job. This resolves the cycles that the previous versions of replaced views can form.
  static constexpr Duration kSyncWaitMax = 60s;

  // `wake` is called when the job has something to take in.
  explicit JobInputs(Callback<> wake) : wake_(wake) {}
  JobInputs(const JobInputs&) = delete;
  JobInputs& operator=(const JobInputs&) = delete;

  // The part for the next input. Give it to the job before the parts that read it; destroy it before this object.
  std::unique_ptr<Dataflow> add(ViewLayout layout);
  bool is_empty() const { return inputs_.empty(); }

  // Follows a view. One with another layout is not followed.
  void attach(size_t input, UpstreamView upstream);
  // Stops following the views of `job`.
  void detach(const Job& job);
  // Stops following all views, once the job has ended.
  void close();
  // False while an input has neither stored rows nor a view: the job would take it for an empty view.
  bool can_start() const;

  // Resolves when the changes taken so far are durable upstream. Errors: kUnavailable; the job must then be reopened.
  runtime::Task<Result<void>> wait_until_durable(runtime::Environment* env, runtime::StopToken stop);
  bool needs_reopen() const { return needs_reopen_; }

 private:
  class Input;
  enum class Stage : uint8_t { kIdle, kComparing, kTaken };

  // One step of taking the inputs for this epoch.
  Step take();
  // Before an input changes its view: a half-compared copy is a state that the view never had.
  void finish_comparison();

  Callback<> wake_;
  std::vector<Input*> inputs_;
  Stage stage_ = Stage::kIdle;
  std::map<std::shared_ptr<Durability>, uint64_t> needed_;  // the epoch of each upstream job
  bool needs_reopen_ = false;
};

}  // namespace weir::streams
