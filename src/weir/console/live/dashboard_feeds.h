// Keeps the dashboards that browsers have open up to date: decides when each query runs, and stores its result.
//
// Owner: Live, which calls close(). The references must outlive it.
//
// Invariants:
// - Browsers with the same dashboard, time range and variables share one feed.
// - The fast queries of a feed run in one call, so they are consistent with each other. A query that reads a topic, or took
// longer
//   than kFastTimeMax, is slow: it runs alone and delays no other.
// - The fast queries of all feeds run for at most a fifth of the time, and so do the slow ones.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "weir/console/console_user.h"
#include "weir/console/engine_reader.h"
#include "weir/console/live/dashboard_state.h"
#include "weir/runtime/event.h"
#include "weir/runtime/task_group.h"

namespace weir::console {

class DashboardFeeds {
 public:
  static constexpr Duration kFastTimeMax = 25ms;
  static constexpr Duration kQueryTimeMax = 10s;
  static constexpr size_t kSlowRunsMax = 4;  // at a time

  // When one query of a feed runs.
  struct Schedule {
    bool reads_topics = false;
    bool is_slow = false;
    bool is_running = false;
    bool has_failed = false;
    uint64_t version = 0;  // of the inputs of its result
    MonoTime ran = {};     // when its last run began
    MonoTime due = {};     // if it is slow
    Duration time{0};      // of its last run
  };
  struct Feed {
    engine::DashboardQuery query;  // without the wanted queries
    DashboardState state = {};
    std::vector<Schedule> schedules = {};
    size_t browsers = 0;
    MonoTime unsubscribed_at = {};
    MonoTime checked = {};  // when permissions were last checked
  };
  using FeedPtr = std::shared_ptr<Feed>;

  // Each change increments `revision` and notifies `updated`.
  DashboardFeeds(runtime::Environment& env, EngineReader& engine, const ConsoleUser& user, uint64_t& revision,
                 runtime::WaitQueue& updated);

  // `key` identifies `query`.
  FeedPtr subscribe(const std::string& key, const engine::DashboardQuery& query);
  void unsubscribe(Feed& feed) const;
  void engine_changed() { due_.set(); }
  Task<void> close();

 private:
  static Task<void> run(DashboardFeeds* self);
  Task<void> read_fast(Feed* feed);
  static Task<void> read_slow(DashboardFeeds* self, FeedPtr feed, engine::DashboardQuery query);
  void start_slow_queries();
  // The time between two runs of a slow query.
  Duration interval_of(const Schedule& schedule) const;
  engine::DashboardQuery::Wanted wanted(const Feed& feed, size_t index) const;
  void store(Feed& feed, engine::PanelRows result, MonoTime began);

  runtime::Environment& env_;
  EngineReader& engine_;
  const ConsoleUser& user_;
  uint64_t& revision_;
  runtime::WaitQueue& updated_;
  std::map<std::string, FeedPtr> feeds_;
  size_t slow_runs_ = 0;
  runtime::Event due_;
  runtime::StopSource stop_;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::console
