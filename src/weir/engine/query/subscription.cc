#include "weir/engine/query/subscription.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "weir/base/sql_state.h"
#include "weir/engine/complete_results.h"
#include "weir/engine/query/read_your_writes.h"
#include "weir/engine/query/view_pins.h"
#include "weir/engine/query_error.h"
#include "weir/streams/batch_bytes.h"
#include "weir/streams/source/topic_readers.h"

namespace weir::engine {
namespace {

constexpr Duration kSubscriberCheck = 1s;  // the interval at which permissions are checked
constexpr Duration kSubscriberGatherTime = 20ms;
constexpr SqlState kSubscriptionInterrupted = SqlState::kObjectNotInPrerequisiteState;
constexpr std::string_view kSubscribeAgain = "Subscribe again to get a new snapshot.";

uint64_t subscription_backlog_max(const QueryControl& control) {
  return std::min(Subscription::kBacklogBytesMax, control.bytes_max() / 2);
}

}  // namespace

Subscription::Input::Input(Subscription& subscription, const ObjectEntry& entry)
    : owner(subscription),
      index(subscription.inputs_.size()),
      name(entry.name),
      since_us(entry.since_us),
      is_previous_version(entry.previous.has_value()) {}

void Subscription::Input::observe(streams::View* next) {
  if (next == view) return;
  if (view != nullptr) view->remove_observer(*this);
  view = next;
  if (view != nullptr) view->add_observer(*this);
}

void Subscription::Input::on_view_changed(const std::vector<columnar::Batch>& changes) {
  if (owner.needs_job() || owner.has_missed_epoch_ || owner.end_reason_) return;
  owner.changed_epoch_ = std::max(owner.changed_epoch_ + 1, view->changed_epoch());
  owner.is_too_slow_ = owner.is_too_slow_ || owner.backlog_bytes_ > subscription_backlog_max(owner.control_);
  if (owner.is_too_slow_ || owner.control_.is_stopped()) return owner.discard_rows();
  owner.add_pending({{owner.changed_epoch_, owner.context_.env.clock.wall_ms() * 1000, changes}, owner.statement().plan.get()});
}

void Subscription::Input::on_view_closed() {
  const ObjectEntry* const entry = owner.store_.objects().entry(name);
  if (owner.job_ != nullptr)
    owner.job_->attach(index, nullptr, streams::Watermark::unknown());
  else if (is_from_topic && !owner.control_.is_stopped() && entry != nullptr && entry->since_us == since_us)
    owner.remembered_ = view->pin();
  closed_epoch = std::exchange(view, nullptr)->changed_epoch();
}

Subscription::Subscription(EngineContext& context, const ObjectStore& store, Privileges& privileges, CurrentReads deployment,
                           PreparedQueries queries)
    : context_(context),
      store_(store),
      privileges_(privileges),
      deployment_(deployment),
      queries_(std::move(queries)),
      columns_(subscription_columns(*statement().schema)),
      dependencies_(queries_.statements.front().reads, store.objects().catalog),
      control_(context, queries_.text, queries_.caller, queries_.request->stop.token(), [this] { changed_.notify_all(); }) {
  if (!needs_job()) access_ = sql::plan_access({.plan = statement().plan});
}

std::unexpected<Error> Subscription::ended(SqlState state, std::string_view reason, std::string_view hint) const {
  const std::string target = needs_job() ? "" : fmt::format(" to view \"{}\"", statement().view);
  return fail(query_error(state, fmt::format("the subscription{} has ended because {}", target, reason), hint));
}

void Subscription::update_memory_usage() {
  control_.set_working_bytes(backlog_bytes_ + current_bytes_ + ready_bytes_ + (job_ != nullptr ? job_->bytes() : 0));
}

void Subscription::discard_rows() {
  ready_.clear();
  backlog_.clear();
  ready_bytes_ = backlog_bytes_ = 0;
  if (fetching_.available() > 0) {
    current_.reset();
    current_bytes_ = 0;
  }
  update_memory_usage();
}

void Subscription::add_pending(PendingEpoch epoch) {
  backlog_bytes_ += epoch.bytes();
  backlog_.push_back(std::move(epoch));
  update_memory_usage();
  changed_.notify_all();
}

void Subscription::add_snapshot(const streams::View& view) {
  PendingEpoch epoch({changed_epoch_, context_.env.clock.wall_ms() * 1000, {}}, statement().plan.get());
  epoch.add_snapshot(access_, view.pin(), false);
  if (remembered_ != nullptr) epoch.add_snapshot(access_, std::exchange(remembered_, nullptr), true);
  add_pending(std::move(epoch));
}

Task<Result<void>> Subscription::start() {
  const streams::PlanNode& plan = *statement().plan;
  QueryJob::Definition definition{statement(), queries_.text, control_.workers()};
  std::set<std::string> names;
  visit_steps_once(plan, [&](const streams::PlanNode& step) {
    if (!step.name.empty()) names.insert(step.name);
  });
  const std::vector<std::string> relations(names.begin(), names.end());
  WEIR_CO_CHECK(co_await wait_for_own_writes(&context_, deployment_, queries_.request.get(), &relations, &control_));
  std::vector<std::string> views;
  for (const std::string& name : names) {
    if (const auto topic = std::ranges::find(queries_.topics, name, &streams::SourceDefinition::name);
        topic != queries_.topics.end()) {
      definition.sources.push_back(*topic);
      continue;
    }
    WEIR_CO_CHECK(check_as_planned(plan, name, store_.objects().catalog));
    if (const streams::SourceDefinition* const source = store_.objects().definitions.source(name)) {
      definition.sources.push_back(*source);
      sources_.push_back(store_.objects().catalog.find(name));
    } else {
      views.push_back(name);
    }
  }
  co_await deployment_->load(views, kLoadTimeMax, control_.token());
  if (needs_job()) {
    auto admitted = co_await context_.query_pool.replays().acquire(&context_.env.executor, queries_.caller.principal.text(),
                                                                   control_.token());
    if (admitted) replay_ = std::move(*admitted);
  }
  const bool pins = !needs_job() && statement().has_snapshot;
  WEIR_CO_CHECK(co_await wait_for_views(&context_, deployment_, &plan, views, pins, &control_));
  WEIR_CO_CHECK(check_progress());
  // Nothing suspends from here on, so the first change follows the snapshot.
  for (const std::string& name : views) {
    Input& input = inputs_.emplace_back(*this, *store_.objects().entry(name));
    input.observe(serving_view(*deployment_, name));
    definition.views.push_back(input.view->layout());
    changed_epoch_ = input.view->changed_epoch();
  }
  if (needs_job()) job_ = std::make_unique<QueryJob>(context_, std::move(definition), [this] { on_job_change(); });
  for (Input& input : inputs_) WEIR_CO_CHECK(follow_view(input));
  if (pins) add_snapshot(*inputs_.front().view);
  if (needs_job()) job_->start();
  WEIR_CO_CHECK(co_await update_warning());
  if (!needs_job() || statement().has_snapshot) has_started_.set();
  co_return Result<void>();
}

void Subscription::on_job_change() {
  if (job_->has_initial_rows()) has_started_.set();
  if (job_->has_initial_rows() || job_->is_waiting_for_client()) replay_.reset();
  update_memory_usage();
  changed_.notify_all();
}

Task<Result<void>> Subscription::follow() {
  WEIR_CO_CHECK(co_await start());
  runtime::Executor& executor = context_.env.executor;
  for (MonoTime next_check = executor.now() + kSubscriberCheck;;) {
    (void)co_await context_.notifier.waiting.wait(executor, Deadline::at(next_check), control_.token());
    // Both the old and the new rows are pinned when the job is reopened.
    const bool may_pin = !needs_job() && inputs_.front().is_from_topic;
    if (may_pin) co_await prepare_views(&context_, deployment_, std::vector(1, statement().view), control_.token());
    WEIR_CO_CHECK(check_progress());
    for (Input& input : inputs_) WEIR_CO_CHECK(follow_view(input));
    if (executor.now() < next_check) continue;
    for (const Input& input : inputs_) deployment_->keep_loaded(input.name);
    if (may_pin && inputs_.front().view != nullptr) inputs_.front().view->pin();  // counts as a read
    // The job retries without end, so it must not keep its permit. The client gets a warning.
    if (std::optional<Error> failure = job_ != nullptr ? job_->status().failure : std::nullopt) {
      if (failure->code() == ErrorCode::kUnknownTopicOrPartition) co_return fail(std::move(*failure));
      replay_.reset();
    }
    WEIR_CO_CHECK(co_await update_warning());
    WEIR_CO_CHECK(co_await privileges_.require(&queries_.request->caller, queries_.request->required));
    next_check = executor.now() + kSubscriberCheck;
  }
}

// The client may still fetch the changes that preceded a change of an input's state.
Task<void> Subscription::run() {
  const Result<void> followed = co_await follow();
  if (job_ != nullptr) {
    co_await job_->close();
    while (std::optional<EpochChanges> changes = job_->take()) add_pending({std::move(*changes), nullptr});
  }
  job_.reset();
  replay_.reset();
  inputs_.clear();
  remembered_.reset();
  if (end_reason_ || control_.is_stopped() || followed.error().code() == ErrorCode::kTopicAuthorizationFailed) discard_rows();
  if (!end_reason_) end_reason_ = followed.error();
  update_memory_usage();
  has_started_.set();
  has_ended_.set();
  changed_.notify_all();
}

Result<void> Subscription::check_progress() {
  WEIR_CHECK(control_.check());
  if (end_reason_) return fail(*end_reason_);
  if (has_missed_epoch_) {
    return ended(SqlState::kProgramLimitExceeded, "the changes of one epoch do not fit into memory",
                 "Subscribe again, raise weir.sql.memory.max, or write the view to a topic with CREATE SINK.");
  }
  if (is_too_slow_) {
    return ended(
        SqlState::kProgramLimitExceeded,
        fmt::format("the client is more than {} of changes behind", streams::memory_text(subscription_backlog_max(control_))),
        "Read the rows faster, or write the view to a topic with CREATE SINK.");
  }
  if (const auto change = dependencies_.find_change(store_.objects().catalog)) {
    return change->is_drop ? ended(SqlState::kUndefinedTable, change->subject + " was dropped or renamed", "")
                           : ended(kSubscriptionInterrupted, change->subject + " was replaced", kSubscribeAgain);
  }
  if (std::optional<Error> failure = job_ != nullptr ? job_->failure() : std::nullopt) return fail(std::move(*failure));
  return {};
}

Result<void> Subscription::follow_view(Input& input) {
  const std::string& name = input.name;
  const auto the_view = [&](std::string_view event) {
    return needs_job() ? fmt::format("view \"{}\" {}", name, event) : fmt::format("the view {}", event);
  };
  const ObjectEntry* const entry = store_.objects().entry(name);
  if (entry == nullptr || entry->kind != sql::ObjectKind::kMaterializedView)
    return ended(SqlState::kUndefinedTable, the_view("was dropped or renamed"), "");
  if (entry->since_us != input.since_us || entry->previous.has_value() != input.is_previous_version)
    return ended(kSubscriptionInterrupted, the_view("was replaced"), kSubscribeAgain);
  const RunningJob* const job = deployment_->serving(name);
  if (job == nullptr) return {};
  streams::View* const view = job->view(name);
  const ObjectReport* const remote = job->is_follower() ? deployment_->remote_report(name) : nullptr;
  if (view == nullptr || job->stop_reason(name) || (remote != nullptr && remote->is_stopped && !remote->is_paused))
    return ended(kSubscriptionInterrupted, the_view(job->is_paused() ? "is paused" : "has stopped"),
                 "Run SHOW CREATE for the reason.");
  input.is_from_topic = job->opening() != 0;
  if (view != input.view && view->schema() != *leaf_of(*statement().plan, name)->schema)
    return ended(kSubscriptionInterrupted, the_view("was replaced"), kSubscribeAgain);
  if (job_ != nullptr) {
    // A query over an append-only view cannot take back rows that the view has lost.
    if (view != input.view && (input.is_from_topic || job->status().frontier.epoch < input.closed_epoch) &&
        relies_on_history(*statement().plan, name))
      return ended(kSubscriptionInterrupted, the_view("was restarted"), kSubscribeAgain);
    job_->attach(input.index, view, job->job().dataflow_status(name).watermark);
  } else if (view != input.view) {
    // A job is reopened when one of its other objects changes. The view then has the same rows, unless epochs were not stored.
    // From a topic it is reopened with the rows of any later epoch, or of another owner.
    if (input.view != nullptr && input.is_from_topic) remembered_ = input.view->pin();
    const uint64_t epoch = job->status().frontier.epoch;
    if (remembered_ != nullptr) {
      changed_epoch_ = std::max(changed_epoch_ + 1, epoch);
      add_snapshot(*view);
    } else if (input.is_from_topic || view->changed_epoch() != 0 || epoch < changed_epoch_) {
      return ended(kSubscriptionInterrupted, the_view("was restarted"), kSubscribeAgain);
    }
  }
  input.observe(view);
  return {};
}

Task<Result<void>> Subscription::update_warning() {
  const ObjectWarnings warnings(context_, store_, privileges_, deployment_);
  std::vector<WarningSubject> subjects;
  Warnings found;
  for (Input& input : inputs_) {
    const std::string problem = deployment_->job_health(store_.objects().entry(input.name)->serving_job()).problem;
    if (!std::exchange(input.is_outdated, !problem.empty()) && !problem.empty())
      append_warning(found, warning_line(fmt::format("changes of view \"{}\" may be delayed, because {}", input.name, problem)));
    if (problem.empty()) subjects.push_back(warnings.subject(input.name));
  }
  for (const sql::ObjectPtr& source : sources_) {
    if (WarningSubject subject = warnings.subject(source->name);
        !subject.connectors.empty() || !subject.status.input_warnings.empty())
      subjects.push_back(std::move(subject));
  }
  if (job_ != nullptr) subjects.push_back({.kind = sql::ObjectKind::kMaterializedView, .status = job_->status()});
  for (const streams::SourceDefinition& topic : queries_.topics)
    subjects.emplace_back().status.input_warnings = deployment_->jobs().readers().warnings_of(topic.topic);
  std::set<std::string> current;
  for (WarningSubject& subject : subjects) {
    subject.status.is_catching_up = false;  // the client sees the changes
    for (std::string& line : view_warnings(subject, false)) {
      // Counts and plural endings are no reason to repeat a warning.
      std::erase_if(line, [](char c) { return (c >= '0' && c <= '9') || c == 's'; });
      current.insert(subject.name + line);
    }
  }
  if (!std::ranges::includes(std::exchange(warned_, current), current))
    found.append_range(co_await warnings.all(std::move(subjects), &queries_.caller));
  if (found.empty()) co_return Result<void>();
  if (const Result<void> complete = check_complete_result(*queries_.request, found); !complete) {
    end_reason_ = complete.error();  // discards the rows that were not fetched
    co_return complete;
  }
  warnings_ = std::move(found);
  changed_.notify_all();
  co_return Result<void>();
}

Task<void> Subscription::close() {
  control_.cancel();
  (void)co_await has_ended_.wait(context_.env.executor);
  (void)co_await fetching_.acquire(context_.env.executor);
  fetching_.release();
}

Task<void> Subscription::compute() {
  if (!current_) {
    backlog_bytes_ -= backlog_.front().bytes();
    current_.emplace(std::move(backlog_.front()));
    backlog_.pop_front();
    control_.begin_statement();
  }
  PendingEpoch& epoch = *current_;
  std::vector<columnar::Batch> rows;
  Result<void> computed;
  const auto next = [&] {
    computed = epoch.step(columns_, rows);
    return computed && !epoch.is_done() && rows.empty();
  };
  // Without expressions, a small epoch costs less than a handoff.
  constexpr size_t kInlineBytesMax = 16 << 10;
  if ((needs_job() || statement().plan->inputs.empty()) && !epoch.has_snapshot() && epoch.bytes() <= kInlineBytesMax) {
    while (next()) {
    }
  } else {
    (void)co_await control_.run_slice(next);
    control_.end_scan();
  }
  ready_bytes_ += batches_bytes(rows);
  std::ranges::move(rows, std::back_inserter(ready_));
  const bool has_failed = !computed || is_too_slow_ || control_.is_stopped();
  if (has_failed || epoch.is_done()) current_.reset();
  current_bytes_ = current_ ? epoch.bytes() : 0;
  if (!computed) end_reason_ = computed.error();
  if (has_failed) discard_rows();
  update_memory_usage();
}

Task<Result<ResultChunk>> Subscription::fetch(Deadline deadline) {
  runtime::Executor& executor = context_.env.executor;
  (void)co_await has_started_.wait(executor, statement().has_snapshot ? deadline : Deadline::never());
  (void)co_await fetching_.acquire(executor);
  const runtime::HeldPermit only_fetch(fetching_);
  ResultChunk found{.columns = columns_, .batches = {}, .warnings = {}, .progress = {}};
  const MonoTime until = executor.now() + kSubscriberGatherTime;
  size_t bytes = 0;
  while (bytes < std::min<uint64_t>(kFetchedBytesMax, control_.bytes_max() / 8)) {
    WEIR_CO_CHECK(control_.check());
    if (!warnings_.empty() && found.batches.empty()) {  // it comes without rows
      found.warnings = std::exchange(warnings_, {});
      break;
    }
    if (!ready_.empty()) {
      const size_t size = streams::memory_bytes(ready_.front());
      bytes += size;
      ready_bytes_ -= size;
      found.batches.push_back(std::move(ready_.front()));
      ready_.pop_front();
    } else if (current_ || !backlog_.empty()) {
      // New epochs may arrive as fast as they are computed.
      if (!current_ && !found.batches.empty() && executor.now() >= until) break;
      co_await compute();
    } else if (std::optional<EpochChanges> changes = job_ != nullptr ? job_->take() : std::nullopt) {
      add_pending({std::move(*changes), nullptr});
    } else if (!found.batches.empty()) {
      break;
    } else if (end_reason_) {
      co_return fail(*end_reason_);
    } else {
      const Result<void> woken = co_await changed_.wait(executor, deadline);
      if (!woken) break;
    }
  }
  update_memory_usage();
  WEIR_CO_TRY(found.memory, control_.reserve_result(bytes));
  co_return found;
}

}  // namespace weir::engine
