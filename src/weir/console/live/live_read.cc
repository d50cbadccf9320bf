// Schedules and performs the reads that all browsers share.
#include <algorithm>

#include "weir/console/json.h"
#include "weir/console/lists/list_rows.h"
#include "weir/console/live/live.h"

namespace weir::console {
namespace {

constexpr Duration kChangeWait = 500ms;  // bounds the delay at shutdown
constexpr Duration kChangePace = 10ms;
constexpr Duration kHealthPace = 250ms;
// Each user and address reads for itself, so the intervals grow with their number.
constexpr int64_t kUnpacedWatchersMax = 256;
constexpr Duration kChangePacePerWatcher = 2ms;
constexpr Duration kPollPacePerWatcher = 10ms;  // of the status, and of rereading unchanged panels
constexpr Duration kEngineRetryDelay = 500ms;   // while the engine is unavailable
constexpr int kReadTimeDivisor = 5;             // reading takes at most 1/5 of the time

// The earliest start of the next read, given when the last one began.
MonoTime next_read(MonoTime began, MonoTime now) {
  return began + std::max<Duration>(Live::kEventIntervalMin, (now - began) * kReadTimeDivisor);
}

}  // namespace

Task<void> Live::watch_engine(Live* self) {
  runtime::Executor& executor = self->env_.executor;
  const runtime::StopToken stop = self->stop_.token();
  while (!stop.stop_requested()) {
    if (self->browsers_ == 0) {
      self->subscribed_.reset();
      (void)co_await self->subscribed_.wait(executor, Deadline::never(), stop);
      continue;
    }
    const MonoTime began = executor.now();
    const std::shared_ptr<const void> watchers = self->engine_.watcher_token();
    const Duration change_pace = std::max(kChangePace, kChangePacePerWatcher * (watchers.use_count() - kUnpacedWatchersMax));
    const Duration health_pace = std::max(kHealthPace, kPollPacePerWatcher * watchers.use_count());
    // If the status is stale, refresh it soon, even if nothing else changes.
    const bool is_health_stale = self->health_change_ < self->engine_change_;
    const Duration within =
        is_health_stale ? std::clamp<Duration>(self->health_read_ + health_pace - began, kChangePace, kChangeWait) : kChangeWait;
    const Result<uint64_t> change = co_await self->engine_.changed(self->engine_change_, within);
    if (change) {
      self->engine_change_ = *change;
      self->views_due_.set();
      self->dashboards_.engine_changed();
    }
    const bool is_unavailable = !change && change.error().code() != ErrorCode::kDeadlineExceeded;
    if (!is_unavailable && executor.now() - self->health_read_ >= health_pace) co_await self->read_health();
    (void)co_await runtime::sleep_until(executor, began + (is_unavailable ? kEngineRetryDelay : change_pace), stop);
  }
}

Task<void> Live::read_health() {
  health_read_ = env_.executor.now();
  health_change_ = engine_change_;
  const auto objects = co_await engine_.objects();
  if (!objects) co_return;
  health_.clear();
  inputs_.clear();
  for (const engine::ObjectStatus& object : *objects) {
    if (!object.has_job()) {
      inputs_[object.name] = object.flow.inputs;
      continue;
    }
    const int64_t behind = object.job.records_lag;
    health_.push_back({object.name, behind < kLagMin ? 0 : behind, reason_of(object), object.job.frontier,
                       object.kind == sql::ObjectKind::kAlert});
  }
  updated_.notify_all();
}

bool Live::is_stale(const Subscription& subscription) const {
  const Duration recheck = std::max(kPermissionRecheckInterval, kPollPacePerWatcher * engine_.watcher_token().use_count());
  return subscription.change < engine_change_ ||
         (user_.has_revocable_permissions() && env_.executor.now() - subscription.read >= recheck);
}

std::vector<Live::SubscriptionPtr> Live::views_to_read() const {
  std::vector<SubscriptionPtr> found;
  for (const auto& [text, subscription] : subscriptions_) {
    if (subscription->browsers > 0 && !subscription->spec.is_list() && is_stale(*subscription)) found.push_back(subscription);
  }
  return found;
}

std::vector<Live::SubscriptionPtr> Live::subscriptions_of(std::string_view list) const {
  std::vector<SubscriptionPtr> found;
  for (const auto& [text, subscription] : subscriptions_) {
    if (subscription->browsers > 0 && subscription->spec.query.view == list) found.push_back(subscription);
  }
  return found;
}

Task<void> Live::read_views(Live* self) {
  runtime::Executor& executor = self->env_.executor;
  const runtime::StopToken stop = self->stop_.token();
  while (!stop.stop_requested()) {
    self->views_due_.reset();
    std::vector<SubscriptionPtr> subscriptions = self->views_to_read();
    if (subscriptions.empty()) {
      const bool rechecks = self->user_.has_revocable_permissions() && self->browsers_ > 0;
      const Deadline next = rechecks ? Deadline::at(executor.now() + kPermissionRecheckInterval / 2) : Deadline::never();
      (void)co_await self->views_due_.wait(executor, next, stop);
      continue;
    }
    const MonoTime began = executor.now();
    co_await self->read_views_once(std::move(subscriptions));
    (void)co_await runtime::sleep_until(executor, next_read(began, executor.now()), stop);
  }
}

Task<void> Live::read_views_once(std::vector<SubscriptionPtr> subscriptions) {
  std::vector<engine::Engine::ReadQuery> queries;
  for (const SubscriptionPtr& subscription : subscriptions) queries.push_back(subscription->spec.query);
  const uint64_t change = engine_change_;
  const std::vector<Result<engine::ViewRows>> found = co_await engine_.read(std::move(queries));
  ++revision_;
  for (size_t i = 0; i < subscriptions.size(); ++i) update_panel(*subscriptions[i], found[i], change);
  updated_.notify_all();
}

void Live::update_panel(Subscription& subscription, const Result<engine::ViewRows>& result, uint64_t change) {
  subscription.change = change;
  subscription.read = env_.executor.now();
  const ErrorCode code = result ? ErrorCode::kNone : result.error().code();
  if (result) subscription.panel.update(*result, revision_);
  // A view that does not exist yet is omitted; one that was dropped is emptied.
  else if (code != ErrorCode::kUnavailable && (code != ErrorCode::kNotFound || subscription.panel.is_loaded())) {
    subscription.panel.set_error(result.error().message(), revision_);
  }
}

Task<void> Live::read_list(Live* self, ListKind kind) {
  runtime::Executor& executor = self->env_.executor;
  const runtime::StopToken stop = self->stop_.token();
  runtime::Event& due = self->lists_due_.at(kind.name);
  while (!stop.stop_requested()) {
    due.reset();
    std::vector<SubscriptionPtr> subscriptions = self->subscriptions_of(kind.name);
    if (subscriptions.empty()) {
      (void)co_await due.wait(executor, Deadline::never(), stop);
      continue;
    }
    const MonoTime began = executor.now();
    const bool is_stale =
        std::ranges::any_of(subscriptions, [&](const SubscriptionPtr& subscription) { return self->is_stale(*subscription); });
    if (is_stale || !kind.depends_on_engine) co_await self->read_list_once(kind, std::move(subscriptions));
    (void)co_await runtime::sleep_until(executor, next_read(began, executor.now()), stop);
    const Deadline next = kind.period == Duration(0) ? Deadline::never() : Deadline::at(began + kind.period);
    (void)co_await due.wait(executor, next, stop);
  }
}

Task<void> Live::read_list_once(ListKind kind, std::vector<SubscriptionPtr> subscriptions) {
  const uint64_t change = engine_change_;
  Result<engine::ViewRows> all = fail(ErrorCode::kNotFound);
  if (!kind.is_read_per_panel)
    all = co_await lists_.read({.view = std::string(kind.name), .equals = {}, .order = {}, .limit = SIZE_MAX});
  for (const SubscriptionPtr& subscription : subscriptions) {
    Result<engine::ViewRows> found = fail(ErrorCode::kUnavailable);
    if (kind.is_read_per_panel)
      found = co_await lists_.read(subscription->spec.query);
    else if (all)
      found = select_rows(*all, subscription->spec.query);
    ++revision_;
    update_panel(*subscription, found, change);
  }
  updated_.notify_all();
}

}  // namespace weir::console
