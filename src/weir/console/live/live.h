// GET /api/live: one event stream per browser, with the changes of the panels that it displays (docs/http.md, "Live updates").
//
// Owner: Console, which calls close() after the HTTP server has stopped. The references must outlive it.
//
// Invariants:
// - Nothing is read while there are no subscribers.
// - Browsers with identical panels share one subscription, which is read once per change.
// - Events are not queued per browser. Each event carries all changes since the previous one, and is sent at most once per
//   kEventIntervalMin, or more often if the browser shows a dashboard. With hundreds of browsers, the interval grows with their
//   number.
// - Reading for all browsers takes at most a fifth of the engine's time.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "weir/console/lists/lists.h"
#include "weir/console/live/dashboard_feeds.h"
#include "weir/console/live/panel.h"
#include "weir/console/live/panel_spec.h"
#include "weir/http/router.h"
#include "weir/runtime/event.h"
#include "weir/runtime/task_group.h"

namespace weir::console {

class Live {
 public:
  static constexpr size_t kPanelsMax = 64;  // per browser
  static constexpr Duration kEventIntervalMin = 50ms;
  static constexpr Duration kPanelRetention = 60s;  // how long a panel without subscribers is kept, in case a browser reconnects
  static constexpr Duration kPermissionRecheckInterval = 3s;

  // If the user's permissions can be revoked, panels are reread every kPermissionRecheckInterval even when the engine has not
  // changed.
  Live(runtime::Environment& env, EngineReader& engine, Lists& lists, const ConsoleUser& user);
  ~Live();

  void add_routes(http::Router& router);
  // Signals a change in a list that is not polled.
  void list_changed(std::string_view name);
  Task<void> close();

 private:
  // A panel that has subscribers, or had them recently.
  struct Subscription {
    PanelSpec spec;
    Panel panel;
    size_t browsers = 0;
    MonoTime unsubscribed_at;  // when the last browser unsubscribed
    uint64_t change = 0;       // the engine change that the panel reflects
    MonoTime read = {};
  };
  using SubscriptionPtr = std::shared_ptr<Subscription>;
  using ClientPanels = std::vector<std::pair<std::string, SubscriptionPtr>>;  // with the browser's panel ids
  using ClientDashboards = std::vector<std::pair<std::string, DashboardFeeds::FeedPtr>>;
  class Browser;
  // The status of a view or an alert.
  struct Health {
    std::string name;
    int64_t lag = 0;
    std::string stopped;
    streams::Frontier frontier;
    bool is_alert = false;
  };

  Task<http::Response> open(http::Request request);
  SubscriptionPtr subscribe(const PanelSpec& spec);
  // Starts the list's reader on first use, and returns the event that wakes it.
  runtime::Event& start_list(const ListKind& kind);
  void unsubscribe(Subscription& subscription);
  // The revision in Last-Event-ID, or 0 if it is missing or from another run.
  uint64_t last_seen_revision(const http::Request& request) const;
  // When a browser may next look for changes.
  MonoTime next_turn();
  Health combined_health(const ClientDashboards& dashboards) const;
  std::string status_json(const ClientPanels& shown, const ClientDashboards& dashboards) const;

  // These run until close().
  static Task<void> watch_engine(Live* self);
  static Task<void> read_views(Live* self);
  static Task<void> read_list(Live* self, ListKind kind);
  Task<void> read_health();
  Task<void> read_views_once(std::vector<SubscriptionPtr> subscriptions);
  Task<void> read_list_once(ListKind kind, std::vector<SubscriptionPtr> subscriptions);
  std::vector<SubscriptionPtr> subscriptions_of(std::string_view list) const;
  std::vector<SubscriptionPtr> views_to_read() const;
  bool is_stale(const Subscription& subscription) const;
  void update_panel(Subscription& subscription, const Result<engine::ViewRows>& result, uint64_t change);

  runtime::Environment& env_;
  EngineReader& engine_;
  Lists& lists_;
  const ConsoleUser& user_;
  const uint64_t run_id_;  // distinguishes this run's revisions from those of other runs
  uint64_t revision_ = 1;
  uint64_t engine_change_ = 1;
  std::map<std::string, SubscriptionPtr> subscriptions_;                 // by PanelSpec::text
  size_t browsers_ = 0;                                                  // summed over all subscriptions
  std::map<std::string, std::vector<std::string>, std::less<>> inputs_;  // of the objects that are not in health_
  MonoTime turn_;                                                        // the latest that was assigned
  int browsers_in_turn_ = 0;
  MonoTime swept_at_;  // when expired subscriptions were last removed
  std::vector<Health> health_;
  MonoTime health_read_;
  uint64_t health_change_ = 0;  // the engine change that health_ reflects
  runtime::WaitQueue updated_;  // browsers wait here
  runtime::Event subscribed_;   // set when a browser subscribes
  runtime::Event views_due_;
  std::map<std::string_view, runtime::Event> lists_due_;
  DashboardFeeds dashboards_{env_, engine_, user_, revision_, updated_};
  runtime::StopSource stop_;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::console
