// Browsers: who looks at what, and what each is told. How it is read is in live_read.cc.
#include "weir/console/live/live.h"

#include <algorithm>
#include <charconv>

#include <fmt/format.h>

#include "weir/codec/json.h"
#include "weir/console/json.h"
#include "weir/http/event_stream.h"
#include "weir/http/json_response.h"

namespace weir::console {
namespace {

// The head alone is told so often.
constexpr Duration kHeadPace = 1s;

std::string json_of_time(streams::TimestampUs time) {
  return time == streams::kNoTime || time == 0 ? "null" : fmt::format("{}", time / 1000);
}

}  // namespace

class Live::Browser final : public http::EventFeed {
 public:
  Browser(Live& live, Shown shown, uint64_t seen) : live_(live), shown_(std::move(shown)), seen_(seen) {}
  ~Browser() override {
    for (const auto& [id, place] : shown_) live_.look_away(*place);
  }

  Task<Result<http::Event>> next(Deadline deadline, runtime::StopToken gone) override {
    runtime::Executor& executor = live_.env_.executor;
    WEIR_CO_CHECK(co_await runtime::sleep_until(executor, told_ + kPaceMin, gone));
    for (;;) {
      std::string panels;
      for (const auto& [id, place] : shown_) {
        const std::string changes = place->panel.changes_since(seen_);
        if (!changes.empty()) panels += fmt::format("{}{}:{}", panels.empty() ? "" : ",", codec::json_string(id), changes);
      }
      std::string head = live_.head_of_event(shown_);
      if (!panels.empty() || (head != head_ && executor.now() - told_ >= kHeadPace)) {
        seen_ = live_.revision_;
        told_ = executor.now();
        head_ = std::move(head);
        co_return http::Event{.id = fmt::format("{:x}.{}", live_.life_, seen_),
                              .name = "panels",
                              .data = fmt::format("{{{},\"panels\":{{{}}}}}", head_, panels)};
      }
      WEIR_CO_CHECK(co_await live_.news_.wait(executor, deadline, gone));
    }
  }

 private:
  Live& live_;
  Shown shown_;
  uint64_t seen_;
  MonoTime told_;
  std::string head_;
};

Live::Live(runtime::Environment& env, EngineReader& engine, Lists& lists, const Visitor& visitor)
    : env_(env), engine_(engine), lists_(lists), visitor_(visitor), life_(env.random.word() >> 16), tasks_(env.executor) {
  tasks_.spawn(&Live::watch_engine, this);
  tasks_.spawn(&Live::read_views, this);
  for (const ListKind& kind : Lists::kinds()) {
    lists_due_.try_emplace(kind.name);
    tasks_.spawn(&Live::read_list, this, kind);
  }
}

Live::~Live() = default;

void Live::add_routes(http::Router& router) { router.add("GET", "/api/live", *this, &Live::open); }

void Live::list_changed(std::string_view name) { lists_due_.at(name).set(); }

Task<void> Live::close() {
  stop_.request_stop();
  (void)co_await tasks_.join();
}

Task<http::Response> Live::open(http::Request request) {
  std::vector<PanelSpec> specs;
  for (const auto& [name, value] : request.parameters) {
    if (name != "panel") continue;
    Result<PanelSpec> spec = parse_panel(value);
    if (!spec) co_return http::json_error(spec.error());
    if (spec->is_list() && !lists_due_.contains(spec->query.view)) {
      co_return http::json_error(
          404,
          fmt::format("there is no list {}: there are ~about ~flow ~topics ~groups ~objects ~alerts ~firings", spec->query.view));
    }
    specs.push_back(std::move(*spec));
  }
  if (specs.empty() || specs.size() > kPanelsMax) {
    co_return http::json_error(
        400, fmt::format("name what you want to see, at most {} of them: ?panel=ID=SOURCE&panel=...", kPanelsMax));
  }
  Shown shown;
  for (const PanelSpec& spec : specs) shown.emplace_back(spec.id, look_at(spec));
  co_return http::event_stream(env_.executor, std::make_unique<Browser>(*this, std::move(shown), seen_by(request)));
}

Live::PlacePtr Live::look_at(const PanelSpec& spec) {
  const MonoTime now = env_.executor.now();
  std::erase_if(places_, [&](const auto& place) { return place.second->browsers == 0 && now - place.second->left > kPlaceKept; });
  PlacePtr& place = places_[spec.text];
  if (place == nullptr) place = std::make_shared<Place>(Place{.spec = spec, .panel = {}, .browsers = 0, .left = {}, .change = 0});
  ++place->browsers;
  ++browsers_;
  looking_.set();
  (spec.is_list() ? lists_due_.at(spec.query.view) : views_due_).set();
  return place;
}

void Live::look_away(Place& place) {
  --place.browsers;
  --browsers_;
  place.left = env_.executor.now();
}

uint64_t Live::seen_by(const http::Request& request) const {
  const std::string* const id = request.field("Last-Event-ID");
  const std::string life = fmt::format("{:x}.", life_);
  if (id == nullptr || !id->starts_with(life)) return 0;
  uint64_t seen = 0;
  std::from_chars(id->data() + life.size(), id->data() + id->size(), seen);
  return seen <= revision_ ? seen : 0;
}

// How the first view does that the browser looks at; without one, the first that is there.
std::string Live::head_of_event(const Shown& shown) const {
  const auto is_live = [](const Health& health) { return health.frontier.epoch > 0 || !health.stopped.empty(); };
  auto health = health_.end();
  streams::Frontier frontier;
  for (const auto& [id, place] : shown) {
    if (place->spec.is_list()) continue;
    health = std::ranges::find(health_, place->spec.query.view, &Health::name);
    frontier = place->panel.frontier();
    if (health != health_.end()) break;
  }
  if (health == health_.end()) health = std::ranges::find_if(health_, is_live);
  if (health != health_.end() && health->frontier.epoch > frontier.epoch) frontier = health->frontier;
  return fmt::format("\"epoch\":{},\"watermark\":{},\"published\":{},\"behind\":{},\"stopped\":{}", frontier.epoch,
                     json_of_time(frontier.watermark), json_of_time(frontier.now), health == health_.end() ? 0 : health->behind,
                     health == health_.end() ? "null" : json_or_null(health->stopped));
}

}  // namespace weir::console
