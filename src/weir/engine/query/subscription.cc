#include "weir/engine/query/subscription.h"

#include <algorithm>
#include <limits>
#include <utility>

#include <fmt/format.h>

#include "weir/base/sql_state.h"
#include "weir/engine/query/view_reading.h"
#include "weir/engine/query_error.h"
#include "weir/engine/view_warnings.h"
#include "weir/streams/batch_bytes.h"

namespace weir::engine {
namespace {

constexpr Duration kSubscriberCheck = 1s;  // the interval at which permissions are checked

uint64_t epoch_change_bytes(const EpochChanges& changes) {
  uint64_t bytes = sizeof changes;
  for (const columnar::Batch& batch : changes.batches) bytes += streams::memory_bytes(batch);
  return bytes;
}

uint64_t subscription_backlog_max(const QueryControl& control) {
  return std::min(Subscription::kBacklogBytesMax, control.bytes_max() / 2);
}

std::unexpected<Error> subscription_error(SqlState state, std::string_view view, std::string_view reason, std::string_view hint) {
  return fail(query_error(state, fmt::format("the subscription to view \"{}\" has ended because {}", view, reason), hint));
}

std::vector<columnar::Batch> all_rows_of_view(const streams::View& view) {
  return view.snapshot({.equals = {}, .order = {}, .limit = std::numeric_limits<size_t>::max(), .accepts_any_order = true});
}

}  // namespace

Subscription::Subscription(EngineContext& context, const ObjectStore& store, CurrentDeployment deployment,
                           PreparedQueries queries)
    : context_(context),
      store_(store),
      deployment_(deployment),
      queries_(std::move(queries)),
      columns_(subscription_columns(*statement().schema)),
      control_(context.env, {context.options.memory_max, &context.budget}, queries_.text, [this] { changed_.notify_all(); }) {
  control_.cancel_on(queries_.request->stop.token());
  control_.cancel_on(context_.stop.token());
}

void Subscription::detach() {
  if (view_ != nullptr) std::exchange(view_, nullptr)->remove_observer(*this);
}

void Subscription::discard_rows() {
  ready_.clear();
  backlog_.clear();
  ready_bytes_ = backlog_bytes_ = 0;
  update_memory_usage();
}

void Subscription::add_ready(const EpochChanges& changes) {
  for (columnar::Batch& rows : change_rows(columns_, changes)) {
    ready_bytes_ += streams::memory_bytes(rows);
    ready_.push_back(std::move(rows));
  }
}

Result<void> Subscription::add_snapshot(const streams::View& view) {
  EpochChanges snapshot{.epoch = view.changed_epoch(), .time = context_.env.clock.wall_ms() * 1000, .batches = {}};
  WEIR_CHECK(read_view(control_, [&] { snapshot.batches = all_rows_of_view(view); }));
  add_ready(snapshot);
  update_memory_usage();
  changed_.notify_all();
  return control_.check();
}

void Subscription::on_view_closed() {
  remember_rows();
  view_ = nullptr;
}

void Subscription::remember_rows() {
  if (view_ == nullptr || !is_from_topic_ || control_.is_stopped()) return;
  const ObjectEntry* const entry = store_.objects().entry(statement().view);
  if (entry == nullptr || entry->since_us != since_us_) return;
  // The rows are held twice at the end. If they do not fit, the subscription ends with an error that asks for a new one.
  QueryControl reading(context_.env, {control_.bytes_max() / 2, &context_.budget}, queries_.text);
  EpochChanges rows;
  if (!read_view(reading, [&] { rows.batches = all_rows_of_view(*view_); })) return;
  for (columnar::Batch& batch : rows.batches) {
    batch.weights.resize(batch.rows, 1);
    for (int64_t& weight : batch.weights) weight = -weight;
  }
  remembered_bytes_ = epoch_change_bytes(rows);
  remembered_ = std::move(rows.batches);
  update_memory_usage();
}

Result<void> Subscription::add_difference(const streams::View& view, uint64_t epoch) {
  changed_epoch_ = std::max(changed_epoch_ + 1, epoch);
  EpochChanges changes{.epoch = changed_epoch_, .time = context_.env.clock.wall_ms() * 1000, .batches = {}};
  WEIR_CHECK(read_view(control_, [&] { changes.batches = all_rows_of_view(view); }));
  changes.batches.insert(changes.batches.end(), remembered_->begin(), remembered_->end());
  remembered_.reset();
  remembered_bytes_ = backlog_bytes_ = 0;
  for (const EpochChanges& earlier : std::exchange(backlog_, {})) add_ready(earlier);
  add_ready(changes);
  update_memory_usage();
  changed_.notify_all();
  return control_.check();
}

void Subscription::update_warning() {
  const std::string problem = deployment_->job_health(store_.objects().entry(statement().view)->serving_job()).problem;
  if (std::exchange(is_outdated_, !problem.empty()) || problem.empty()) return;
  warning_ = warning_line(fmt::format("changes of view \"{}\" may be delayed, because {}", statement().view, problem));
  changed_.notify_all();
}

Task<Result<void>> Subscription::run(streams::View* view, Privileges* privileges) {
  const ObjectEntry& entry = *store_.objects().entry(statement().view);
  since_us_ = entry.since_us;
  is_previous_version_ = entry.previous.has_value();
  changed_epoch_ = view->changed_epoch();
  view_ = view;
  view_->add_observer(*this);
  WEIR_CO_CHECK(follow_view());
  update_warning();
  if (statement().has_snapshot) WEIR_CO_CHECK(add_snapshot(*view));
  runtime::Executor& executor = context_.env.executor;
  for (MonoTime next_check = executor.now() + kSubscriberCheck;;) {
    (void)co_await context_.notifier.waiting.wait(executor, Deadline::at(next_check), control_.token());
    WEIR_CO_CHECK(control_.check());
    WEIR_CO_CHECK(follow_view());
    if (executor.now() < next_check) continue;
    deployment_->keep_loaded(statement().view);
    update_warning();
    WEIR_CO_CHECK(co_await privileges->require(&queries_.request->caller, queries_.request->required));
    next_check = executor.now() + kSubscriberCheck;
  }
}

Result<void> Subscription::follow_view() {
  constexpr SqlState kInterrupted = SqlState::kObjectNotInPrerequisiteState;
  constexpr std::string_view kAgain = "Subscribe again to get a new snapshot.";
  const std::string& name = statement().view;
  if (has_missed_epoch_) {
    return subscription_error(SqlState::kProgramLimitExceeded, name, "the changes of one epoch do not fit into memory",
                              "Subscribe again, raise weir.sql.memory.max, or write the view to a topic with CREATE SINK.");
  }
  if (is_too_slow_) {
    return subscription_error(
        SqlState::kProgramLimitExceeded, name,
        fmt::format("the client is more than {} of changes behind", streams::memory_text(subscription_backlog_max(control_))),
        "Read the rows faster, or write the view to a topic with CREATE SINK.");
  }
  const ObjectEntry* const entry = store_.objects().entry(name);
  if (entry == nullptr || entry->kind != sql::ObjectKind::kMaterializedView)
    return subscription_error(SqlState::kUndefinedTable, name, "the view was dropped", "");
  if (entry->since_us != since_us_ || entry->previous.has_value() != is_previous_version_)
    return subscription_error(kInterrupted, name, "the view was replaced", kAgain);
  const RunningJob* const job = deployment_->serving(name);
  if (job == nullptr) return {};
  streams::View* const view = job->view(name);
  const ObjectReport* const remote = job->is_follower() ? deployment_->remote_report(name) : nullptr;
  if (view == nullptr || job->stop_reason(name) || (remote != nullptr && remote->is_stopped && !remote->is_paused)) {
    return subscription_error(kInterrupted, name, job->is_paused() ? "the view is paused" : "the view has stopped",
                              "Run SHOW CREATE for the reason.");
  }
  is_from_topic_ = job->opening() != 0;
  if (view == view_) return {};
  // A job is reopened when one of its other objects changes. The view then has the same rows, unless epochs were not stored.
  // From a topic it is reopened with the rows of any later epoch, or of another owner.
  remember_rows();
  detach();
  const uint64_t epoch = job->status().frontier.epoch;
  if (remembered_)
    WEIR_CHECK(add_difference(*view, epoch));
  else if (is_from_topic_ || view->changed_epoch() != 0 || epoch < changed_epoch_)
    return subscription_error(kInterrupted, name, "the view was restarted", kAgain);
  view_ = view;
  view_->add_observer(*this);
  return {};
}

void Subscription::on_view_changed(const std::vector<columnar::Batch>& changes) {
  if (has_missed_epoch_) return;
  changed_epoch_ = std::max(changed_epoch_ + 1, view_->changed_epoch());
  is_too_slow_ = is_too_slow_ || backlog_bytes_ > subscription_backlog_max(control_);
  if (is_too_slow_ || control_.is_stopped()) return discard_rows();
  backlog_.push_back({changed_epoch_, context_.env.clock.wall_ms() * 1000, changes});
  backlog_bytes_ += epoch_change_bytes(backlog_.back());
  update_memory_usage();
  changed_.notify_all();
}

// The client may still fetch the changes that preceded a change of the view's state.
void Subscription::end(Error reason) {
  detach();
  if (control_.is_stopped() || reason.code() == ErrorCode::kTopicAuthorizationFailed) discard_rows();
  end_reason_ = std::move(reason);
  has_ended_.set();
  changed_.notify_all();
}

Task<void> Subscription::close() {
  control_.cancel();
  (void)co_await has_ended_.wait(context_.env.executor);
}

Task<Result<ResultChunk>> Subscription::fetch(Deadline deadline) {
  ResultChunk found{.columns = columns_, .batches = {}, .warning = {}, .progress = {}};
  size_t bytes = 0;
  while (bytes < kFetchedBytesMax) {
    WEIR_CO_CHECK(control_.check());
    if (!warning_.empty() && found.batches.empty()) {  // it comes without rows
      found.warning = std::exchange(warning_, {});
      break;
    }
    if (!ready_.empty()) {
      const size_t size = streams::memory_bytes(ready_.front());
      bytes += size;
      ready_bytes_ -= size;
      found.batches.push_back(std::move(ready_.front()));
      ready_.pop_front();
    } else if (!backlog_.empty()) {
      backlog_bytes_ -= epoch_change_bytes(backlog_.front());
      add_ready(backlog_.front());
      backlog_.pop_front();
    } else if (!found.batches.empty()) {
      break;
    } else if (end_reason_) {
      co_return fail(*end_reason_);
    } else {
      const Result<void> woken = co_await changed_.wait(context_.env.executor, deadline);
      if (!woken) break;
    }
  }
  update_memory_usage();
  WEIR_CO_TRY(found.memory, control_.reserve_result(bytes));
  co_return found;
}

}  // namespace weir::engine
