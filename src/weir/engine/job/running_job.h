// The life cycle of one job, with its dataflows and sink writers.
//
// Owner: JobManager, on the engine's shard. Call open(), then either start() or store_inherited_state(), and stop() before
// destruction.
//
// Invariants: after a successful open(), the dataflows can be read, even while the job is paused or has failed.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/alert/alert_dataflow.h"
#include "weir/alert/delivery/dispatcher.h"
#include "weir/base/callback.h"
#include "weir/connect/status.h"
#include "weir/engine/context.h"
#include "weir/engine/job/failed_notification_count.h"
#include "weir/engine/job/job_layout.h"
#include "weir/engine/job/late_writers.h"
#include "weir/runtime/task_group.h"
#include "weir/streams/job/job.h"
#include "weir/streams/job/job_inputs.h"
#include "weir/streams/sink/idempotent_sink_writer.h"
#include "weir/streams/sink/txn_sink_writer.h"
#include "weir/streams/view/view.h"

namespace weir::connect {
class ConnectorSink;
class ConnectorSinkWriter;
}  // namespace weir::connect

namespace weir::engine {

class SystemViews;

// Where the state of a job is. See JobOptions.
struct JobStorage {
  std::string dir;
  chain::LogTopic topic = {};
  bool keeps_only_results = false;
  uint64_t opening = 0;  // differs each time that a job is opened from its topic
};

// Returns the dataflow with empty tables. `sources` are those of its job, and `dir` is JobStorage::dir.
std::unique_ptr<streams::Dataflow> make_dataflow(const DataflowDefinition& dataflow,
                                                 const std::vector<streams::SourceDefinition>& sources,
                                                 const EngineOptions& options, const std::string& dir);

class RunningJob {
 public:
  // `on_view_ready` is called when a view may have become available through subscribable_view().
  RunningJob(EngineContext& context, alert::Dispatcher& dispatcher, SystemViews& system_views, streams::TopicReaders* readers,
             JobStorage storage, JobSpec spec, Callback<> on_view_ready);
  ~RunningJob();

  // Restores the dataflows from the epoch log. Propagates errors from Job::open, which status() also reports.
  Task<Result<void>> open(runtime::StopToken stop = {}, streams::ReusedState reused = {});
  // Instead of open(); see Job::read_state().
  Task<Result<std::shared_ptr<const streams::RetainedState>>> read_state(std::string member, runtime::StopToken stop);
  // Runs the job and its sinks in the background, unless it is paused or could not be opened.
  void start();
  // Stops the job. When the call resolves, all published epochs are durable.
  Task<void> stop();
  // Stops the job permanently, and reports these reasons.
  Task<void> pause(PauseReasons reasons);

  // These are for a job whose state is in a topic.
  //
  // Stops the job, and releases and closes its log. Required before destruction.
  Task<void> release();
  // `observer` is called after each epoch of a follower, and when a running job ends by itself.
  void set_observer(Callback<> observer) { observer_ = observer; }
  // Changes the reasons of a job that has not been started.
  void set_pause_reasons(PauseReasons reasons) { spec_.paused = std::move(reasons); }
  // Likewise for its requests.
  void set_resume_requests(streams::ResumeRequests requests) { spec_.resumes = std::move(requests); }
  // Instead of open(): the job reports `error`, and has no rows.
  Result<void> fail_to_open(const Error& error) { return fail(failure_.emplace(error)); }
  // Makes e-mails stay pending if this process has no SMTP server, even with weir.smtp.url=inbox. Call it before start().
  void require_mail_relay() { requires_relay_ = true; }
  // Passes JobRecord::forked_by. Call it before start().
  void set_forked_by(uint64_t recovery) { forked_by_ = recovery; }
  streams::Job& job() const { return *job_; }
  // JobStorage::opening. Unless it is 0, the next opening may have the rows of any later epoch, or of another owner.
  uint64_t opening() const { return opening_; }
  // Whether the job only follows its log, and another member may be running it.
  bool is_follower() const { return is_follower_; }

  // Takes over the keys that the sink `name` of a stopped job has written. Errors: kDiskError if spilled keys cannot be read.
  Task<Result<void>> inherit_keys(std::string_view name, const RunningJob* predecessor);
  // Takes over the undelivered output of the alert or sink `name` of a stopped job.
  void inherit(std::string_view name, const RunningJob& predecessor);
  Task<Result<void>> store_inherited_state();

  const JobSpec& spec() const { return spec_; }
  bool is_open() const { return is_open_; }
  bool is_paused() const { return !spec_.paused.empty(); }
  bool has_abandoned_epoch() const { return job_->has_abandoned_epoch(); }
  bool is_stopped() const { return stop_.stop_requested(); }
  bool has_failed() const { return failure_.has_value(); }
  // Whether the job has failed, or the writer of the connector sink `dataflow` has ended or is waiting to retry.
  bool needs_restart(std::string_view dataflow) const;
  // The reason that the job is paused or has failed.
  std::optional<Error> stop_reason(std::string_view dataflow) const;
  // Returns PauseReason::mentions_pause for a paused dataflow, and false otherwise.
  bool reason_mentions_pause(std::string_view dataflow) const;
  // Whether the dataflow is an alert whose e-mails wait because this process has no mail server.
  bool lacks_mail_server(std::string_view dataflow) const;
  // These return null if the job has no such dataflow or is not open.
  streams::View* view(std::string_view name) const;
  const alert::AlertDataflow* alert(std::string_view name) const;
  const streams::TopicSink* sink(std::string_view name) const;
  // Null unless `name` is a connector sink that has been started.
  connect::ConnectorSinkWriter* connector_writer(std::string_view name) const;
  std::optional<connect::Status> connector_sink_status(std::string_view name) const;
  FailedNotifications failed_notifications(std::string_view name) const;
  streams::JobStatus status() const;
  streams::JobStatus status(std::string_view dataflow) const;
  std::vector<streams::StepStatistics> statistics(std::string_view dataflow) const { return job_->statistics(dataflow); }
  // Applies the silences of the alerts and the readers of the views in `wanted`, which has the same dataflows as spec().
  void update_options(const JobSpec& wanted);
  // Forces an epoch even if there is no new input.
  void wake() const { job_->wake(); }

  // Whether the view has reached the end of its inputs at some time since the start.
  bool has_caught_up(std::string_view view) const { return caught_up_.contains(view); }
  // Connects input `input` of spec() to its view in `upstream`, once that view is complete. A null `upstream` disconnects the
  // input.
  void subscribe(size_t input, RunningJob* upstream);
  // Connects input `input` to the system view of its name, once that has been sampled.
  void subscribe_to_system_view(size_t input);
  void unsubscribe(const RunningJob& upstream) { inputs_.detach(*upstream.job_); }
  void unsubscribe_all() { inputs_.close(); }
  // Whether the job has consumed changes that an upstream job has lost.
  bool needs_reopen() const { return inputs_.needs_reopen(); }

 private:
  static Task<void> run_job(RunningJob* self);
  bool may_lack_permissions() const;
  // Returns the topics that it applies to.
  Names omit_superseded_records();
  void catch_up_alerts(const Names& omitting);
  void follow_recoveries();
  void on_published();
  void update_caught_up();
  // Lets a sink delete the rows that its result does not have. Returns false if unreadable records may be the reason.
  bool report_caught_up(const std::string& name);
  // Returns null while the view is backfilling or contains rows that will never be stored.
  streams::View* subscribable_view(std::string_view name) const;

  EngineContext& context_;
  alert::Dispatcher& dispatcher_;
  SystemViews& system_views_;
  JobSpec spec_;
  Callback<> on_view_ready_;
  Callback<> observer_;
  const uint64_t opening_;
  bool is_follower_;
  streams::JobInputs inputs_;
  runtime::WaitQueue input_changes_;
  std::vector<streams::View*> views_;                     // owned by job_
  std::vector<alert::AlertDataflow*> alerts_;             // owned by job_
  std::vector<streams::TopicSink*> sinks_;                // owned by job_
  std::vector<connect::ConnectorSink*> connector_sinks_;  // owned by job_
  std::unique_ptr<streams::Job> job_;
  std::vector<std::unique_ptr<connect::ConnectorSinkWriter>> connector_writers_;
  std::vector<std::unique_ptr<streams::SinkWriter>> writers_;  // indexed by sink
  LateWriters late_writers_;
  mutable std::map<const alert::AlertDataflow*, FailedNotificationCount> failed_notifications_;
  std::optional<Error> failure_;  // the error that ended the job
  uint64_t forked_by_ = 0;
  TextMap unstored_effects_;
  Names caught_up_;
  Names incomplete_sinks_;  // those for which report_caught_up() must be repeated
  bool is_open_ = false;
  bool is_started_ = false;
  bool requires_relay_ = false;
  runtime::StopSource stop_;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::engine
