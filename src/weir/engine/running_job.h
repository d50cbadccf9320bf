// One job with its parts, from its start to its end.
//
// Owner       JobManager, on the engine's shard.
// Order       open, then either start or store_inherited_state; stop before it is destroyed
// Invariants  - after a successful open(), its parts can be read, also while the job is paused or has failed
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/alert/alert_part.h"
#include "weir/alert/courier.h"
#include "weir/base/callback.h"
#include "weir/engine/context.h"
#include "weir/engine/job_layout.h"
#include "weir/runtime/task_group.h"
#include "weir/streams/job/job.h"
#include "weir/streams/job/job_inputs.h"
#include "weir/streams/sink/idempotent_sink_writer.h"
#include "weir/streams/sink/txn_sink_writer.h"
#include "weir/streams/view/view.h"

namespace weir::engine {

class RunningJob {
 public:
  // `on_followable` is called when followable_view() may return one more view.
  RunningJob(EngineContext& context, alert::Courier& courier, std::string dir, JobSpec spec, Callback<> on_followable);
  ~RunningJob();

  // Restores the parts from the epoch log. Errors: those of Job::open; status() reports them too.
  Task<Result<void>> open();
  // Runs the job and its sinks in the background, unless it is paused or could not be opened.
  void start();
  // Everything is durable after it.
  Task<void> stop();
  // Stops the job for good, and reports these reasons.
  Task<void> pause(PauseReasons reasons);

  // Takes over what the alert or sink `name` of a stopped job still has to deliver.
  void inherit(std::string_view name, const RunningJob& predecessor);
  Task<Result<void>> store_inherited_state();

  const JobSpec& spec() const { return spec_; }
  bool is_open() const { return is_open_; }
  bool is_paused() const { return !spec_.paused.empty(); }
  bool has_abandoned_epoch() const { return job_->has_abandoned_epoch(); }
  bool is_stopped() const { return stop_.stop_requested(); }
  bool has_failed() const { return failure_.has_value(); }
  // Why the job is paused or has failed.
  std::optional<Error> stop_reason(std::string_view dataflow) const;
  // PauseReason::names_state of a paused dataflow; false for any other.
  bool reason_names_state(std::string_view dataflow) const;
  // Null if there is none of that name, or the job is not open.
  const streams::View* view(std::string_view name) const;
  const alert::AlertPart* alert(std::string_view name) const;
  const streams::TopicSink* sink(std::string_view name) const;
  streams::JobStatus status() const;
  streams::JobStatus status(std::string_view dataflow) const;

  // Whether the view has reached the end of its inputs at some time since the start.
  bool has_caught_up(std::string_view view) const { return caught_up_.contains(view); }
  // Connects input `input` of spec() to its view in `upstream`, once that view is complete. Null: disconnects it.
  void follow(size_t input, RunningJob* upstream);
  void unfollow(const RunningJob& upstream) { inputs_.detach(*upstream.job_); }
  void unfollow_all() { inputs_.close(); }
  // It has taken changes that a job that it follows has lost.
  bool needs_reopen() const { return inputs_.needs_reopen(); }

 private:
  static Task<void> drive(RunningJob* self);
  static Task<void> announce(RunningJob* self);
  void note_progress();
  // Null while the view is backfilling, or shows rows that will never be stored.
  streams::View* followable_view(std::string_view name) const;

  EngineContext& context_;
  alert::Courier& courier_;
  JobSpec spec_;
  Callback<> on_followable_;
  streams::JobInputs inputs_;
  runtime::WaitQueue input_changes_;
  std::vector<streams::View*> views_;       // owned by job_
  std::vector<alert::AlertPart*> alerts_;   // owned by job_
  std::vector<streams::TopicSink*> sinks_;  // owned by job_
  std::unique_ptr<streams::Job> job_;
  std::vector<std::unique_ptr<streams::SinkWriter>> writers_;  // by sink
  std::optional<Error> failure_;                               // that ended it
  Names caught_up_;
  bool is_open_ = false;
  bool is_started_ = false;
  runtime::StopSource stop_;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::engine
