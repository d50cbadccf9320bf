// Subscriptions and the events sent to each browser. Reading is in live_read.cc.
#include "weir/console/live/live.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "weir/base/parse_prefix.h"
#include "weir/codec/json_writer.h"
#include "weir/console/json.h"
#include "weir/http/event_stream.h"
#include "weir/http/json_response.h"

namespace weir::console {
namespace {

// The minimum interval between events in which only the status has changed.
constexpr Duration kStatusInterval = 1s;
// The feed of a dashboard has its own pace, to which an event about another panel must not add a whole interval.
constexpr Duration kDashboardEventIntervalMin = 10ms;
// Browsers are updated in turns, because this shard also serves Kafka clients.
constexpr int kBrowsersPerTurn = 40;
constexpr Duration kTurnInterval = 4ms;
constexpr Duration kSubscriptionSweepInterval = 1s;

std::optional<int64_t> milliseconds_or_null(streams::TimestampUs time) {
  return time == streams::kNoTime || time == 0 ? std::nullopt : std::optional(time / 1000);
}

const ListKind* find_list_kind(std::string_view name) {
  const auto found = std::ranges::find(Lists::kinds(), name, &ListKind::name);
  return found == Lists::kinds().end() ? nullptr : &*found;
}

}  // namespace

class Live::Browser final : public http::EventFeed {
 public:
  Browser(Live& live, ClientPanels shown, ClientDashboards dashboards, uint64_t seen)
      : live_(live), shown_(std::move(shown)), dashboards_(std::move(dashboards)), seen_(seen) {}
  ~Browser() override {
    for (const auto& [id, subscription] : shown_) live_.unsubscribe(*subscription);
    for (const auto& [id, feed] : dashboards_) live_.dashboards_.unsubscribe(*feed);
    live_.browsers_ -= dashboards_.size();
  }

  Task<Result<http::Event>> next(Deadline deadline, runtime::StopToken gone) override {
    runtime::Executor& executor = live_.env_.executor;
    const Duration interval = dashboards_.empty() ? kEventIntervalMin : kDashboardEventIntervalMin;
    WEIR_CO_CHECK(co_await runtime::sleep_until(executor, sent_at_ + interval, gone));
    for (;;) {
      if (const MonoTime turn = std::exchange(is_new_, false) ? MonoTime() : live_.next_turn(); turn > executor.now()) {
        WEIR_CO_CHECK(co_await runtime::sleep_until(executor, turn, gone));
      }
      codec::JsonWriter panels;
      panels.begin_object().key("panels").begin_object();
      bool has_changes = false;
      const auto add = [&](const std::string& id, const std::string& changes) {
        if (changes.empty()) return;
        panels.key(id).raw(changes);
        has_changes = true;
      };
      for (const auto& [id, subscription] : shown_) add(id, subscription->panel.changes_since(seen_));
      for (const auto& [id, feed] : dashboards_) add(id, feed->state.changes_since(seen_));
      std::string head = live_.status_json(shown_, dashboards_);
      if (has_changes || (head != head_ && executor.now() - sent_at_ >= kStatusInterval)) {
        seen_ = live_.revision_;
        sent_at_ = executor.now();
        head_ = head;
        append_fields(head, panels.end_object().end_object().take());
        co_return http::Event{.id = fmt::format("{:x}.{}", live_.run_id_, seen_), .name = "panels", .data = std::move(head)};
      }
      WEIR_CO_CHECK(co_await live_.updated_.wait(executor, deadline, gone));
    }
  }

 private:
  Live& live_;
  ClientPanels shown_;
  ClientDashboards dashboards_;
  uint64_t seen_;
  MonoTime sent_at_;
  bool is_new_ = true;
  std::string head_;
};

Live::Live(runtime::Environment& env, EngineReader& engine, Lists& lists, const ConsoleUser& user)
    : env_(env), engine_(engine), lists_(lists), user_(user), run_id_(env.random.word() >> 16), tasks_(env.executor) {
  tasks_.spawn(&Live::watch_engine, this);
  tasks_.spawn(&Live::read_views, this);
}

Live::~Live() = default;

void Live::add_routes(http::Router& router) {
  router.add("GET", "/api/live", *this, &Live::open, {.body_bytes_max = 1 << 10, .is_live = true});
}

void Live::list_changed(std::string_view name) {
  if (const auto due = lists_due_.find(name); due != lists_due_.end()) due->second.set();
}

runtime::Event& Live::start_list(const ListKind& kind) {
  const auto [due, is_new] = lists_due_.try_emplace(kind.name);
  if (is_new) tasks_.spawn(&Live::read_list, this, kind);
  return due->second;
}

Task<void> Live::close() {
  stop_.request_stop();
  co_await dashboards_.close();
  (void)co_await tasks_.join();
}

Task<http::Response> Live::open(http::Request request) {
  std::vector<PanelSpec> specs;
  for (const auto& [name, value] : request.parameters) {
    if (name != "panel") continue;
    Result<PanelSpec> spec = parse_panel(value);
    if (!spec) co_return http::json_error(spec.error());
    if (spec->is_list() && find_list_kind(spec->query.view) == nullptr) {
      co_return http::json_error(404, fmt::format("list \"{}\" does not exist; available lists: ~about, ~throughput, ~topics, "
                                                  "~groups, ~objects, ~alerts, ~firings, ~jobs",
                                                  spec->query.view));
    }
    specs.push_back(std::move(*spec));
  }
  if (specs.empty() || specs.size() > kPanelsMax) {
    co_return http::json_error(400, fmt::format("expected 1 to {} panels: ?panel=ID=SOURCE&panel=...", kPanelsMax));
  }
  ClientPanels shown;
  ClientDashboards dashboards;
  for (const PanelSpec& spec : specs) {
    if (spec.dashboard)
      dashboards.emplace_back(spec.id, dashboards_.subscribe(spec.text, *spec.dashboard));
    else
      shown.emplace_back(spec.id, subscribe(spec));
  }
  browsers_ += dashboards.size();
  subscribed_.set();
  co_return http::event_stream(
      env_.executor, std::make_unique<Browser>(*this, std::move(shown), std::move(dashboards), last_seen_revision(request)));
}

Live::SubscriptionPtr Live::subscribe(const PanelSpec& spec) {
  const MonoTime now = env_.executor.now();
  if (now - swept_at_ >= kSubscriptionSweepInterval) {
    swept_at_ = now;
    std::erase_if(subscriptions_, [&](const auto& subscription) {
      return subscription.second->browsers == 0 && now - subscription.second->unsubscribed_at > kPanelRetention;
    });
  }
  SubscriptionPtr& subscription = subscriptions_[spec.text];
  if (subscription == nullptr)
    subscription = std::make_shared<Subscription>(
        Subscription{.spec = spec, .panel = {}, .browsers = 0, .unsubscribed_at = {}, .change = 0});
  ++subscription->browsers;
  ++browsers_;
  subscribed_.set();
  (spec.is_list() ? start_list(*find_list_kind(spec.query.view)) : views_due_).set();
  return subscription;
}

void Live::unsubscribe(Subscription& subscription) {
  --subscription.browsers;
  --browsers_;
  subscription.unsubscribed_at = env_.executor.now();
}

MonoTime Live::next_turn() {
  const MonoTime now = env_.executor.now();
  if (browsers_in_turn_ == kBrowsersPerTurn || now >= turn_ + kTurnInterval) {
    turn_ = std::max(now, turn_ + kTurnInterval);
    browsers_in_turn_ = 0;
  }
  ++browsers_in_turn_;
  return turn_;
}

uint64_t Live::last_seen_revision(const http::Request& request) const {
  const std::string* const id = request.field("Last-Event-ID");
  const std::string prefix = fmt::format("{:x}.", run_id_);
  if (id == nullptr || !id->starts_with(prefix)) return 0;
  const auto seen = parse_prefix<uint64_t>(std::string_view(*id).substr(prefix.size()));
  return seen <= revision_ ? seen : 0;
}

// Covers the views that the dashboards read, or all objects if there is no dashboard.
Live::Health Live::combined_health(const ClientDashboards& dashboards) const {
  std::set<std::string_view> read;
  std::vector<std::string_view> pending;
  for (const auto& [id, feed] : dashboards) pending.emplace_back(feed->query.name);
  while (!pending.empty()) {
    const std::string_view name = pending.back();
    pending.pop_back();
    const auto inputs = inputs_.find(name);
    if (read.insert(name).second && inputs != inputs_.end())
      pending.insert(pending.end(), inputs->second.begin(), inputs->second.end());
  }
  Health all;
  bool is_any_running = false;
  for (const Health& one : health_) {
    if (!dashboards.empty() && !read.contains(one.name)) continue;
    is_any_running = is_any_running || one.stopped.empty();
    if (all.stopped.empty()) all.stopped = one.stopped;
    all.lag = std::max(all.lag, one.lag);
    all.frontier.epoch = std::max(all.frontier.epoch, one.frontier.epoch);
    all.frontier.now = std::max(all.frontier.now, one.frontier.now);
    if (one.frontier.watermark == streams::kNoTime) continue;
    if (all.frontier.watermark == streams::kNoTime || one.frontier.watermark < all.frontier.watermark)
      all.frontier.watermark = one.frontier.watermark;
  }
  if (is_any_running) all.stopped.clear();  // panels and lists report single objects
  return all;
}

// The status of the first view that the browser displays, or else the combined status.
std::string Live::status_json(const ClientPanels& shown, const ClientDashboards& dashboards) const {
  auto view = health_.end();
  streams::Frontier frontier;
  for (const auto& [id, subscription] : shown) {
    if (subscription->spec.is_list()) continue;
    view = std::ranges::find(health_, subscription->spec.query.view, &Health::name);
    frontier = subscription->panel.frontier();
    if (view != health_.end()) break;
  }
  const Health health = view != health_.end() ? *view : combined_health(dashboards);
  if (health.frontier.epoch > frontier.epoch) frontier = health.frontier;
  codec::JsonWriter json;
  json.begin_object().field("epoch", frontier.epoch).field("watermark", milliseconds_or_null(frontier.watermark));
  json.field("published", milliseconds_or_null(frontier.now));
  // A view may still wait for a silent partition that alerts ignore.
  columnar::TimestampUs alert_time = frontier.watermark;
  for (const Health& one : health_) {
    if (one.is_alert) alert_time = std::max(alert_time, one.frontier.watermark);
  }
  json.field("alert_time", milliseconds_or_null(alert_time));
  json.field("lag", health.lag);
  return json.field("stopped", null_if_empty(health.stopped)).end_object().take();
}

}  // namespace weir::console
