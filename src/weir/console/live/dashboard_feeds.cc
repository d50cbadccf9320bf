#include "weir/console/live/dashboard_feeds.h"

#include <algorithm>
#include <chrono>

#include <fmt/format.h>

#include "weir/console/live/live.h"
#include "weir/engine/view_warnings.h"

namespace weir::console {
namespace {

constexpr Duration kFeedRetention = 5s;        // a browser reconnects whenever its set of panels changes
constexpr Duration kFeedPollInterval = 250ms;  // for the queries that read the clock
constexpr Duration kFastCallTimeMax = 100ms;   // then the unfinished queries are canceled, and become slow
constexpr Duration kTopicScanIntervalMin = 1s;
constexpr Duration kTopicScanIntervalMax = 10min;  // compaction removes records without changing offsets
constexpr int kFeedTimeDivisor = 5;
// Unused time is saved up for this long, so that one delayed round does not postpone the next.
constexpr Duration kFeedBurst = 1s;

// The interval of a slow query that has the engine's share to itself.
Duration own_interval(const DashboardFeeds::Schedule& schedule) {
  return std::max<Duration>(schedule.reads_topics ? kTopicScanIntervalMin : Live::kEventIntervalMin,
                            schedule.time * kFeedTimeDivisor);
}

double in_seconds(Duration time) { return std::chrono::duration<double>(time).count(); }

}  // namespace

DashboardFeeds::DashboardFeeds(runtime::Environment& env, EngineReader& engine, const ConsoleUser& user, uint64_t& revision,
                               runtime::WaitQueue& updated)
    : env_(env), engine_(engine), user_(user), revision_(revision), updated_(updated), tasks_(env.executor) {
  tasks_.spawn(&DashboardFeeds::run, this);
}

DashboardFeeds::FeedPtr DashboardFeeds::subscribe(const std::string& key, const engine::DashboardQuery& query) {
  FeedPtr& feed = feeds_[key];
  if (feed == nullptr) feed = std::make_shared<Feed>(Feed{.query = query});
  ++feed->browsers;
  due_.set();
  return feed;
}

void DashboardFeeds::unsubscribe(Feed& feed) const {
  --feed.browsers;
  feed.unsubscribed_at = env_.executor.now();
}

Task<void> DashboardFeeds::close() {
  stop_.request_stop();
  (void)co_await tasks_.join();
}

Task<void> DashboardFeeds::run(DashboardFeeds* self) {
  runtime::Executor& executor = self->env_.executor;
  const runtime::StopToken stop = self->stop_.token();
  MonoTime earliest = {};  // for the next round, given the time that earlier rounds took
  while (!stop.stop_requested()) {
    self->due_.reset();
    const MonoTime began = executor.now();
    for (auto next = self->feeds_.begin(); next != self->feeds_.end();) {
      Feed& feed = *next->second;
      if (feed.browsers > 0) co_await self->read_fast(&feed);
      const bool has_expired = feed.browsers == 0 && began - feed.unsubscribed_at > kFeedRetention;
      next = has_expired ? self->feeds_.erase(next) : std::next(next);
    }
    self->start_slow_queries();
    // A call that waits for a restarting engine takes long, but none of its time.
    const Duration took = std::min<Duration>(executor.now() - began, 2 * kFastCallTimeMax * std::ssize(self->feeds_));
    earliest = began + (std::max<Duration>(earliest - began, -kFeedBurst) + took * kFeedTimeDivisor);
    (void)co_await runtime::sleep_until(executor, std::max(earliest, began + Live::kEventIntervalMin), stop);
    (void)co_await self->due_.wait(executor, self->feeds_.empty() ? Deadline::never() : Deadline::at(began + kFeedPollInterval),
                                   stop);
  }
}

// A failed query is retried even if its inputs are unchanged.
engine::DashboardQuery::Wanted DashboardFeeds::wanted(const Feed& feed, size_t index) const {
  const Schedule& schedule = feed.schedules[index];
  const Duration age = env_.executor.now() - schedule.ran;
  // The version of a query that reads topics includes the permissions.
  const bool may_differ = schedule.reads_topics ? age >= kTopicScanIntervalMax : user_.has_revocable_permissions();
  return {index, age >= Live::kPermissionRecheckInterval && (schedule.has_failed || may_differ) ? 0 : schedule.version};
}

Task<void> DashboardFeeds::read_fast(Feed* feed) {
  const uint64_t before = feed->state.revision();
  // A new definition is followed at once by its results.
  for (int round = 0; round < 2; ++round) {
    const MonoTime began = env_.executor.now();
    engine::DashboardQuery query = feed->query;
    query.time_max = kFastCallTimeMax;
    query.checks_permissions = user_.has_revocable_permissions() && began - feed->checked >= Live::kPermissionRecheckInterval;
    if (query.checks_permissions) feed->checked = began;
    for (size_t i = 0; i < feed->schedules.size(); ++i) {
      if (!feed->schedules[i].is_slow) query.wanted.push_back(wanted(*feed, i));
    }
    Result<engine::DashboardRows> found = co_await engine_.read_dashboard(std::move(query), {});
    if (found && found->definition.empty()) {
      for (engine::PanelRows& result : found->results) store(*feed, std::move(result), began);
      break;
    }
    feed->schedules.clear();
    feed->query.definition_version = found ? found->definition_version : 0;
    if (!found) {
      feed->state.set_error(found.error(), ++revision_);
      break;
    }
    feed->state.set_definition(*found, ++revision_);
    for (const engine::DashboardRows::Query& one : found->queries)
      feed->schedules.push_back({.reads_topics = one.reads_topics, .is_slow = one.reads_topics});
  }
  if (feed->state.revision() != before) updated_.notify_all();
}

void DashboardFeeds::store(Feed& feed, engine::PanelRows result, MonoTime began) {
  Schedule& schedule = feed.schedules[result.index];
  const bool was_slow = schedule.is_slow;
  schedule.is_slow = schedule.reads_topics || result.is_timed_out || result.time > kFastTimeMax;
  if (result.is_timed_out && !was_slow) return;
  schedule.has_failed = !result.error.empty();
  schedule.version = result.version;
  schedule.ran = began;
  schedule.time = result.time;
  // One slow run may be due to a busy machine, so only the second one is followed by a pause.
  const Duration interval = schedule.is_slow && was_slow ? interval_of(schedule) : Duration(0);
  schedule.due = began + interval;
  if (interval > 2 * kTopicScanIntervalMin && result.error.empty()) {
    const std::string reason =
        own_interval(schedule) > 2 * kTopicScanIntervalMin
            ? fmt::format("the query takes {:.1f} s; compute it in a materialized view", in_seconds(result.time))
            : "other slow queries share its time";
    engine::append_warning(result.warnings, fmt::format("updated only every {:.0f} s, because {}", in_seconds(interval), reason));
  }
  feed.state.update(std::move(result), ++revision_);
}

Duration DashboardFeeds::interval_of(const Schedule& schedule) const {
  double load = 0;  // of all slow queries at their own intervals, as a multiple of their share
  for (const auto& [key, feed] : feeds_) {
    for (const Schedule& other : feed->schedules) {
      if (feed->browsers > 0 && other.is_slow)
        load += kFeedTimeDivisor * in_seconds(other.time) / in_seconds(own_interval(other));
    }
  }
  return std::chrono::duration_cast<Duration>(own_interval(schedule) * std::max(load, 1.0));
}

// Starts those that have waited longest.
void DashboardFeeds::start_slow_queries() {
  for (; slow_runs_ < kSlowRunsMax && !stop_.stop_requested(); ++slow_runs_) {
    FeedPtr first;
    size_t index = 0;
    for (const auto& [key, feed] : feeds_) {
      for (size_t i = 0; feed->browsers > 0 && i < feed->schedules.size(); ++i) {
        const Schedule& schedule = feed->schedules[i];
        if (!schedule.is_slow || schedule.is_running || schedule.due > env_.executor.now()) continue;
        if (first != nullptr && first->schedules[index].due <= schedule.due) continue;
        first = feed;
        index = i;
      }
    }
    if (first == nullptr) return;
    first->schedules[index].is_running = true;
    engine::DashboardQuery query = first->query;
    query.wanted = {wanted(*first, index)};
    query.time_max = kQueryTimeMax;
    tasks_.spawn(&DashboardFeeds::read_slow, this, std::move(first), std::move(query));
  }
}

Task<void> DashboardFeeds::read_slow(DashboardFeeds* self, FeedPtr feed, engine::DashboardQuery query) {
  const MonoTime began = self->env_.executor.now();
  const size_t index = query.wanted.front().index;
  const uint64_t version = query.definition_version;
  Result<engine::DashboardRows> found = co_await self->engine_.read_dashboard(std::move(query), {});
  --self->slow_runs_;
  // Errors and new definitions are left to read_fast(), which may have replaced the schedules.
  if (version == feed->query.definition_version && feed->schedules[index].is_running) {
    feed->schedules[index].is_running = false;
    feed->schedules[index].due =
        self->env_.executor.now() + (feed->schedules[index].reads_topics ? kTopicScanIntervalMin : Live::kEventIntervalMin);
    if (found && !found->results.empty()) {
      self->store(*feed, std::move(found->results.front()), began);
      self->updated_.notify_all();
    }
  }
  self->start_slow_queries();
}

}  // namespace weir::console
