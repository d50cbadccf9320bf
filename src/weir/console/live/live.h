// GET /api/live: one stream a browser, with what its pages show as it changes. docs/http.md, "Live".
//
// Owner    Console. close() before it goes, after the HTTP server has stopped. What is referred to outlives it.
// Holds    - nothing is read while nobody looks
//          - equal panels of several browsers are one, read once a change
//          - a browser has no queue: when it has taken an event, it gets what changed since that one, at most once in kPaceMin
//          - reading for all of them takes a fifth of the engine's time at most
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "weir/console/lists/lists.h"
#include "weir/console/live/panel.h"
#include "weir/console/live/panel_spec.h"
#include "weir/http/router.h"
#include "weir/runtime/event.h"
#include "weir/runtime/task_group.h"

namespace weir::console {

class Live {
 public:
  static constexpr size_t kPanelsMax = 64;  // of one browser
  static constexpr Duration kEventIntervalMin = 50ms;
  static constexpr Duration kPanelRetention = 60s;  // without a browser: it may come back
  static constexpr Duration kPermissionRecheckInterval = 3s;

  // What a visitor with rights is shown is read again after kRightsKept, though nothing in the engine has changed: they may go.
  Live(runtime::Environment& env, EngineReader& engine, Lists& lists, const ConsoleUser& user);
  ~Live();

  void add_routes(http::Router& router);
  // There is something new in a list that has no period.
  void list_changed(std::string_view name);
  Task<void> close();

 private:
  // A panel that somebody looks at, or did a moment ago.
  struct Subscription {
    PanelSpec spec;
    Panel panel;
    size_t browsers = 0;
    MonoTime left;        // by the last of them
    uint64_t change = 0;  // of the engine, that it shows
    MonoTime read = {};
  };
  using SubscriptionPtr = std::shared_ptr<Subscription>;
  using ClientPanels = std::vector<std::pair<std::string, SubscriptionPtr>>;  // by the browser's names
  class Browser;
  // How a view or an alert does.
  struct Health {
    std::string name;
    int64_t behind = 0;
    std::string stopped;
    streams::Frontier frontier;
  };

  Task<http::Response> open(http::Request request);
  SubscriptionPtr subscribe(const PanelSpec& spec);
  void unsubscribe(Subscription& subscription);
  // What the browser saw last, when that was of this run.
  uint64_t last_seen_revision(const http::Request& request) const;
  std::string status_json(const ClientPanels& shown) const;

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
  void update_panel(Subscription& subscription, const Result<engine::ViewRows>& found, uint64_t change);

  runtime::Environment& env_;
  EngineReader& engine_;
  Lists& lists_;
  const ConsoleUser& user_;
  const uint64_t run_id_;  // tells this run's revisions from another's
  uint64_t revision_ = 1;
  uint64_t engine_change_ = 1;
  std::map<std::string, SubscriptionPtr> subscriptions_;  // by PanelSpec::text
  size_t browsers_ = 0;                                   // of all places
  std::vector<Health> health_;
  MonoTime health_read_;
  uint64_t health_change_ = 0;  // of the engine, that it shows
  runtime::WaitQueue updated_;  // browsers wait here
  runtime::Event subscribed_;   // somebody began to look
  runtime::Event views_due_;
  std::map<std::string_view, runtime::Event> lists_due_;
  runtime::StopSource stop_;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::console
