#include "weir/engine/job/running_job.h"

#include <algorithm>
#include <ranges>

#include "weir/client/recoveries.h"
#include "weir/connect/sink/connector_sink_writer.h"
#include "weir/engine/catalog/required_privileges.h"
#include "weir/engine/job/job_recovery.h"
#include "weir/engine/system/system_views.h"
#include "weir/streams/job/time_slice.h"
#include "weir/streams/sink/connector_sink_definition.h"
#include "weir/streams/sink/registering_sink_writer.h"
#include "weir/streams/state/spill.h"

namespace weir::engine {
namespace {

template <typename Dataflow>
Dataflow* dataflow_named(const std::vector<Dataflow*>& dataflows, std::string_view name) {
  const auto found =
      std::ranges::find(dataflows, name, [](const Dataflow* dataflow) -> std::string_view { return dataflow->name(); });
  return found == dataflows.end() ? nullptr : *found;
}

constexpr Duration kJobReleaseTimeMax = 2s;
constexpr Duration kPauseCompactionTimeMax = 10s;

class OpenCanceller final : public runtime::StopCallback {
 public:
  OpenCanceller(streams::Job& job, const runtime::StopToken& stop) : job_(job) {
    if (!attach(stop) && stop.stop_requested()) job.cancel_open();
  }

 private:
  void on_stop() override { job_.cancel_open(); }

  streams::Job& job_;
};

Task<void> run_sink_writer(streams::SinkWriter* writer, runtime::StopToken stop) { co_await writer->run(stop); }

}  // namespace

std::unique_ptr<streams::Dataflow> make_dataflow(const DataflowDefinition& dataflow,
                                                 const std::vector<streams::SourceDefinition>& sources,
                                                 const EngineOptions& options, const std::string& dir) {
  if (dataflow.is_view()) return std::make_unique<streams::View>(std::get<streams::ViewDefinition>(dataflow.definition));
  if (dataflow.is_alert()) {
    alert::Definition definition = std::get<alert::Definition>(dataflow.definition);
    definition.console_url = options.sender.console_url;
    return std::make_unique<alert::AlertDataflow>(std::move(definition), dataflow.sources);
  }
  const auto& sink = std::get<streams::SinkDefinition>(dataflow.definition);
  if (dataflow.connector() != nullptr) return std::make_unique<connect::ConnectorSink>(sink, sources, options.spill_max, dir);
  return std::make_unique<streams::TopicSink>(sink);
}

RunningJob::RunningJob(EngineContext& context, alert::Dispatcher& dispatcher, SystemViews& system_views,
                       streams::TopicReaders* readers, JobStorage storage, JobSpec spec, Callback<> on_view_ready)
    : context_(context),
      dispatcher_(dispatcher),
      system_views_(system_views),
      spec_(std::move(spec)),
      on_view_ready_(on_view_ready),
      opening_(storage.opening),
      is_follower_(!storage.topic.name.empty()),
      inputs_([this] {
        input_changes_.notify_all();
        job_->wake();
      }),
      tasks_(context.env.executor) {
  std::vector<std::unique_ptr<streams::Dataflow>> made;
  for (const streams::ViewLayout& input : spec_.inputs)
    made.push_back(inputs_.add(input, needed_rows_of(input, spec_.dataflows)));
  for (const DataflowDefinition& dataflow : spec_.dataflows) {
    streams::Dataflow* const added =
        made.emplace_back(make_dataflow(dataflow, spec_.sources, context.options, storage.dir)).get();
    if (dataflow.is_view())
      views_.push_back(static_cast<streams::View*>(added));
    else if (dataflow.is_alert())
      alerts_.push_back(static_cast<alert::AlertDataflow*>(added));
    else if (dataflow.connector() != nullptr)
      connector_sinks_.push_back(static_cast<connect::ConnectorSink*>(added));
    else
      sinks_.push_back(static_cast<streams::TopicSink*>(added));
    late_writers_.add(dataflow, made);
  }
  streams::JobOptions options{.dir = std::move(storage.dir),
                              .memory_max = context.options.memory_max,
                              .budget = &context.budget,
                              .readers = readers,
                              .workers = context.workers.get(),
                              .on_published = [this] { on_published(); },
                              .spill_max = context.options.spill_max,
                              .state_topic = std::move(storage.topic),
                              .keeps_only_results = storage.keeps_only_results,
                              .has_previous_readers = [&context] { return context.oldest_release() != OldestRelease::kCurrent; }};
  options.snapshots = &context.snapshots;
  options.planted = context.options.planted;
  if (context.options.authorizer != nullptr) options.is_suspended = [this] { return may_lack_permissions(); };
  if (!inputs_.is_empty()) options.inputs = &inputs_;
  job_ = std::make_unique<streams::Job>(context.env, context.cluster, spec_.sources, std::move(made), std::move(options));
}

RunningJob::~RunningJob() = default;

// A record that is written after a REVOKE must not reach the objects that the next check pauses.
bool RunningJob::may_lack_permissions() const {
  const OwnerCheck& check = context_.owner_check;
  if (!spec_.has_owner || !check.version) return false;
  const auto is_unauthorized = [&](const DataflowDefinition& dataflow) { return check.unauthorized.contains(dataflow.name); };
  return check.version != context_.options.authorizer->version() || std::ranges::any_of(spec_.dataflows, is_unauthorized);
}

Task<Result<void>> RunningJob::open(runtime::StopToken stop, streams::ReusedState reused) {
  if (spec_.dataflows.empty()) co_return Result<void>();
  OpenCanceller canceller(*job_, stop);
  const Result<void> opened = co_await job_->open(std::move(reused));
  is_open_ = opened.has_value();
  if (!opened) failure_ = opened.error().within("its state cannot be opened");
  if (!opened && is_follower_ && opened.error().code() == ErrorCode::kUnknownTopicId) {
    failure_ = opened.error().within(
        "its state was lost with its topic; drop the object and create it again, which reads the records that its sources still "
        "have");
  }
  // After a failure the log is only larger than it needs to be.
  if (opened && is_paused() && !is_follower_) (void)co_await job_->compact_log({});
  if (!opened || (is_paused() && !is_follower_)) job_->release_state();
  co_return opened;
}

Task<Result<std::shared_ptr<const streams::RetainedState>>> RunningJob::read_state(std::string member, runtime::StopToken stop) {
  OpenCanceller canceller(*job_, stop);
  co_return co_await job_->read_state(std::move(member), {Deadline::never(), stop});
}

void RunningJob::follow_recoveries() {
  const Recoveries& known = context_.connectors.recoveries();
  for (connect::ConnectorSink* const sink : connector_sinks_) {
    const auto resume = spec_.resumes.find(sink->name());
    sink->set_recoveries(known, spec_.lost_states.contains(sink->name()),
                         resume == spec_.resumes.end() ? streams::ResumeRequest() : resume->second);
  }
  std::vector<streams::TopicSink*> sinks = late_writers_.sinks();
  sinks.insert(sinks.end(), sinks_.begin(), sinks_.end());
  unstored_effects_ = engine::follow_recoveries(known, spec_, forked_by_, *job_, sinks);
}

// No output or reader gets the rows that were replaced before the job was built, or while a permission was missing.
Names RunningJob::omit_superseded_records() {
  Names omitting;
  for (const std::string& topic : current_row_topics(spec_.dataflows)) {
    const auto built = std::ranges::find(spec_.history.table_ends, topic, &TopicOffsets::topic);
    if (!spec_.was_unauthorized && built == spec_.history.table_ends.end()) continue;
    omitting.insert(topic);
    if (spec_.was_unauthorized) {
      job_->omit_superseded_records(topic, {});
    } else {
      const auto offsets = built->offsets | std::views::transform([](int64_t end) { return Offset(end); });
      job_->omit_superseded_records(topic, {built->id, streams::EndOffsets(std::from_range, offsets)});
    }
  }
  return omitting;
}

void RunningJob::catch_up_alerts(const Names& omitting) {
  for (const DataflowDefinition& dataflow : spec_.dataflows) {
    alert::AlertDataflow* const alert = dataflow_named(alerts_, dataflow.name);
    if (alert == nullptr) continue;
    const auto& definition = std::get<alert::Definition>(dataflow.definition);
    const bool lacks_rows = std::ranges::any_of(
        dataflow.sources, [&](const streams::SourceDefinition& source) { return omitting.contains(source.topic); });
    if (lacks_rows && spec_.was_unauthorized)
      alert->catch_up(context_.env.clock.wall_ms() * 1000);
    else if (!alert->has_started() && (lacks_rows || (!definition.fires_history && !alert->has_predecessor())))
      alert->catch_up(definition.built_us);
  }
}

void RunningJob::start() {
  // A paused job stores nothing, but RESUME checks its positions.
  if (is_open_ && (!is_paused() || is_follower_)) follow_recoveries();
  if (std::exchange(is_follower_, false) && is_open_ && is_paused()) job_->release_state();
  if (!is_open_ || is_paused()) return;
  is_started_ = true;
  for (const TopicOffsets& first : first_offsets_of(spec_, context_.connectors.recoveries()))
    job_->set_first_offsets(first.topic, first.id, first.offsets);
  catch_up_alerts(omit_superseded_records());
  job_->set_resume_requests(spec_.resumes);
  for (const auto& [name, request] : spec_.resumes) {
    if (streams::TopicSink* const sink = dataflow_named(sinks_, name)) sink->set_resume_id(request.id);
  }
  for (size_t input = 0; input < spec_.inputs.size(); ++input) {
    if (system_views_.contains(spec_.inputs[input].name)) subscribe_to_system_view(input);
  }
  for (alert::AlertDataflow* const alert : alerts_) dispatcher_.add(*alert, *job_, requires_relay_);
  tasks_.spawn(&RunningJob::run_job, this);
  for (streams::TopicSink* const sink : sinks_) {
    if (sink->definition().is_transactional)
      writers_.push_back(std::make_unique<streams::TxnSinkWriter>(context_.env, context_.cluster, *sink, *job_));
    else
      writers_.push_back(std::make_unique<streams::IdempotentSinkWriter>(context_.env, context_.cluster, *sink, *job_));
    if (sink->definition().encoder != nullptr)
      writers_.back() =
          std::make_unique<streams::RegisteringSinkWriter>(context_.env, &context_.schemas, *sink, std::move(writers_.back()));
    tasks_.spawn(&run_sink_writer, writers_.back().get(), stop_.token());
  }
  for (streams::SinkWriter* const writer : late_writers_.make_writers(context_, *job_, spec_))
    tasks_.spawn(&run_sink_writer, writer, stop_.token());
  for (connect::ConnectorSink* const sink : connector_sinks_) {
    connector_writers_.push_back(
        std::make_unique<connect::ConnectorSinkWriter>(context_.connectors, context_.cluster, *sink, *job_));
    tasks_.spawn(&run_sink_writer, connector_writers_.back().get(), stop_.token());
  }
}

Task<void> RunningJob::run_job(RunningJob* self) {
  const runtime::StopToken stop = self->stop_.token();
  // The first epoch ends the comparison with the recovery, so its results are stored before.
  if (!self->unstored_effects_.empty()) {
    const client::Patience forever{Deadline::never(), stop};
    const Result<void> stored =
        co_await client::store_recovery_entries(self->context_.cluster, std::exchange(self->unstored_effects_, {}), forever);
    if (stop.stop_requested()) co_return;
    if (!stored) self->context_.env.log.warning("cannot update weir recovery status: {}", stored.error().describe());
  }
  while (!self->inputs_.can_start()) {
    const Result<void> woken = co_await self->input_changes_.wait(self->context_.env.executor, Deadline::never(), stop);
    if (!woken) co_return;
  }
  const Result<void> ended = co_await self->job_->run(stop);
  self->inputs_.close();
  if (ended || stop.stop_requested()) co_return;
  // The job continues elsewhere, or here with a new topic.
  const streams::ReplicaStatus replica = self->job_->replica_status();
  if (replica.is_fenced || replica.is_lost) co_return self->observer_();
  self->failure_ = ended.error();
  self->on_view_ready_();
  self->context_.notifier.notify();
}

void RunningJob::on_published() {
  if (is_stopped()) return;
  if (!is_follower_) update_caught_up();
  if (is_follower_ && observer_) observer_();
  context_.notifier.notify(this);
}

bool RunningJob::report_caught_up(const std::string& name) {
  const streams::DataflowStatus status = job_->dataflow_status(name);
  if (status.failure || status.is_catching_up) return false;  // an upstream view may have stopped before it was complete
  const bool lacks_rows =
      std::ranges::any_of(status.issues, [](const streams::RowIssue& issue) { return issue.unreadable_keys > 0; });
  if (streams::TopicSink* const sink = dataflow_named(sinks_, name)) {
    if (!lacks_rows) sink->on_caught_up();
    return !lacks_rows;
  }
  connect::ConnectorSink* const sink = dataflow_named(connector_sinks_, name);
  if (sink == nullptr) return true;
  sink->outbox().set_lacks_rows(lacks_rows);
  sink->on_caught_up();
  return !lacks_rows || !sink->outbox().is_new();
}

void RunningJob::update_caught_up() {
  std::erase_if(incomplete_sinks_, [this](const std::string& name) { return report_caught_up(name); });
  const size_t before = caught_up_.size();
  if (before == spec_.dataflows.size()) return;
  for (const DataflowDefinition& dataflow : spec_.dataflows) {
    if (caught_up_.contains(dataflow.name) || job_->dataflow_status(dataflow.name).is_catching_up) continue;
    caught_up_.insert(dataflow.name);
    if (!report_caught_up(dataflow.name)) incomplete_sinks_.insert(dataflow.name);
  }
  if (caught_up_.size() > before) on_view_ready_();
}

Task<void> RunningJob::stop() {
  if (is_stopped()) co_return;
  if (is_started_) {
    for (const alert::AlertDataflow* const alert : alerts_) dispatcher_.drain(*alert);
    for (alert::AlertDataflow* const alert : alerts_) co_await dispatcher_.remove(*alert);
  }
  stop_.request_stop();
  (void)co_await tasks_.join();
  inputs_.close();
}

Task<void> RunningJob::release() {
  co_await stop();
  co_await job_->release({Deadline::at(context_.env.executor.now() + kJobReleaseTimeMax), runtime::StopToken()});
}

Task<void> RunningJob::pause(PauseReasons reasons) {
  const bool was_paused = is_paused();
  spec_.paused = std::move(reasons);
  if (was_paused) co_return;
  co_await stop();
  if (job_->equals_log()) (void)co_await job_->compact_log(context_.patience(kPauseCompactionTimeMax));
  job_->release_state();
}

Task<Result<void>> RunningJob::inherit_keys(std::string_view name, const RunningJob* predecessor) {
  streams::TopicSink* const sink = dataflow_named(sinks_, name);
  const streams::TopicSink* const replaced = predecessor->sink(name);
  if (sink == nullptr || replaced == nullptr) co_return Result<void>();
  streams::TimeSlice slice(context_.env);
  slice.restart();
  for (size_t range = 0; range < streams::kRanges; ++range) {
    WEIR_CO_CHECK(streams::catch_spill_failure([&] { sink->inherit_range(*replaced, range); }));
    if (slice.is_expired()) co_await slice.yield_turn();
  }
  co_return Result<void>();
}

void RunningJob::inherit(std::string_view name, const RunningJob& predecessor) {
  alert::AlertDataflow* const alert = dataflow_named(alerts_, name);
  if (alert != nullptr && predecessor.alert(name) != nullptr) alert->inherit(*predecessor.alert(name));
  streams::TopicSink* const sink = dataflow_named(sinks_, name);
  if (sink != nullptr && predecessor.sink(name) != nullptr) sink->inherit(*predecessor.sink(name));
}

void RunningJob::update_options(const JobSpec& wanted) {
  spec_.has_owner = wanted.has_owner;
  spec_.was_unauthorized = wanted.was_unauthorized;
  late_writers_.set_view_readers(wanted);
  for (const DataflowDefinition& dataflow : wanted.dataflows) {
    if (alert::AlertDataflow* const alert = dataflow_named(alerts_, dataflow.name))
      alert->set_controls(std::get<alert::Definition>(dataflow.definition));
    if (connect::ConnectorSinkWriter* const writer = connector_writer(dataflow.name))
      writer->request_resend(dataflow.connector()->resent_us);
  }
}

Task<Result<void>> RunningJob::store_inherited_state() { return job_->store_initial_state(); }

streams::View* RunningJob::subscribable_view(std::string_view name) const {
  streams::View* const view = is_open_ ? dataflow_named(views_, name) : nullptr;
  if (view == nullptr || job_->durable_epoch_tracker()->is_lost(view->changed_epoch())) return nullptr;
  return has_caught_up(name) || is_paused() || has_failed() ? view : nullptr;
}

void RunningJob::subscribe(size_t input, RunningJob* upstream) {
  if (!is_open_ || is_paused() || is_stopped() || has_failed()) return;
  const std::string& name = spec_.inputs[input].name;
  if (upstream == nullptr) return inputs_.attach(input, {});
  inputs_.attach(input, {upstream->subscribable_view(name), upstream->job_.get(), upstream->stop_reason(name)});
}

void RunningJob::subscribe_to_system_view(size_t input) {
  if (!is_open_ || is_paused() || is_stopped() || has_failed()) return;
  streams::View* const view = system_views_.subscribe(spec_.inputs[input].name, inputs_.stored_rows(input));
  inputs_.attach(input, {.view = view, .is_required = true});
}

streams::View* RunningJob::view(std::string_view name) const { return is_open_ ? dataflow_named(views_, name) : nullptr; }

const alert::AlertDataflow* RunningJob::alert(std::string_view name) const {
  return is_open_ ? dataflow_named(alerts_, name) : nullptr;
}

const streams::TopicSink* RunningJob::sink(std::string_view name) const {
  return is_open_ ? dataflow_named(sinks_, name) : nullptr;
}

connect::ConnectorSinkWriter* RunningJob::connector_writer(std::string_view name) const {
  for (const std::unique_ptr<connect::ConnectorSinkWriter>& writer : connector_writers_) {
    if (writer->sink().name() == name) return writer.get();
  }
  return nullptr;
}

std::optional<connect::Status> RunningJob::connector_sink_status(std::string_view name) const {
  const connect::ConnectorSink* const sink = dataflow_named(connector_sinks_, name);
  if (sink == nullptr) return std::nullopt;
  connect::Status status{.connector = sink->definition().connector->options.connector.value};
  if (const connect::ConnectorSinkWriter* const writer = connector_writer(name))
    status = writer->status();
  else if (is_open_)
    status.lag_records = static_cast<int64_t>(sink->unsent_rows());
  status.has_no_commit = is_open_ && sink->outbox().is_new();
  if (const std::optional<Error> reason = stop_reason(name)) {
    status.state = is_paused() ? connect::State::kPaused : connect::State::kFailed;
    if (is_paused()) status.failing_since_ms = 0;
    if (!reason_mentions_pause(name)) status.last_error = reason->message();
  } else if (const auto waits = status.state == connect::State::kRunning ? job_->status(name).failure : std::nullopt) {
    status.state = connect::State::kRetrying;  // its input is unavailable
    status.last_error = waits->message();
  }
  return status;
}

FailedNotifications RunningJob::failed_notifications(std::string_view name) const {
  const alert::AlertDataflow* const sender = alert(name);
  if (sender == nullptr) return {};
  return failed_notifications_[sender].of(sender->firing_store(), context_.env.executor.now());
}

bool RunningJob::needs_restart(std::string_view dataflow) const {
  const connect::ConnectorSinkWriter* const writer = connector_writer(dataflow);
  return has_failed() || (writer != nullptr && (writer->transient_error() || writer->sink().outbox().pending_since()));
}

streams::JobStatus RunningJob::status() const {
  streams::JobStatus status = job_->status();
  if (failure_) status.failure = failure_;
  return status;
}

std::optional<Error> RunningJob::stop_reason(std::string_view dataflow) const {
  const auto paused = spec_.paused.find(dataflow);
  return paused == spec_.paused.end() ? failure_ : paused->second.error;
}

bool RunningJob::reason_mentions_pause(std::string_view dataflow) const {
  const auto paused = spec_.paused.find(dataflow);
  return paused != spec_.paused.end() && paused->second.mentions_pause;
}

bool RunningJob::lacks_mail_server(std::string_view dataflow) const {
  const alert::AlertDataflow* const sender = alert(dataflow);
  return sender != nullptr && dispatcher_.lacks_mail_server(*sender);
}

streams::JobStatus RunningJob::status(std::string_view dataflow) const {
  streams::JobStatus status = job_->status(dataflow);
  if (std::optional<Error> reason = stop_reason(dataflow)) status.failure = std::move(reason);
  for (size_t i = 0; i < writers_.size() && !status.failure; ++i) {
    if (sinks_[i]->name() != dataflow) continue;
    status.failure = writers_[i]->transient_error();
    if (status.failure &&
        (status.failure->code() == ErrorCode::kOffsetOutOfRange || status.failure->code() == ErrorCode::kUnknownTopicOrPartition))
      status.failed_topic = sinks_[i]->definition().topic;  // retries are futile until RESUME
    else
      status.failing_since_ms = writers_[i]->failing_since_ms();
  }
  if (const streams::TopicSink* const writes = sink(dataflow)) {
    if (streams::RowIssue losses = writes->output_notes().accepted_losses(); losses.count > 0)
      status.issues.push_back(std::move(losses));
  }
  if (const connect::ConnectorSinkWriter* const writer = connector_writer(dataflow); writer != nullptr && !status.failure)
    status.failure = writer->transient_error();
  if (const alert::AlertDataflow* const sender = alert(dataflow)) {
    status.alert = sender->progress();
    status.failing_since_ms = dispatcher_.failing_since_ms(*sender);
  }
  status.alert.is_stopped = stop_reason(dataflow).has_value();
  late_writers_.add_failure(dataflow, status);
  return status;
}

}  // namespace weir::engine
