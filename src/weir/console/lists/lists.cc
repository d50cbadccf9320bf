#include "weir/console/lists/lists.h"

#include <algorithm>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "weir/console/engine_routes.h"
#include "weir/console/firing_query.h"
#include "weir/console/json.h"
#include "weir/console/lists/alert_text.h"
#include "weir/console/lists/list_rows.h"

namespace weir::console {
namespace {

constexpr ListKind kListKinds[] = {
    {"~about", 0s, false, false},    {"~throughput", 0s, false, false}, {"~topics", 2s, false, false},
    {"~groups", 2s, false, false},   {"~objects", 1s, true, false},     {"~alerts", 1s, true, false},
    {"~firings", 250ms, true, true}, {"~jobs", 2s, false, false},
};
// The most firings that are scanned for counts and filters.
constexpr size_t kCountedMax = 10'000;
constexpr int64_t kDayUs = 86'400'000'000;

struct FiringCounts {
  int64_t sent_today = 0;
  int64_t pending = 0;
  int64_t failed = 0;
};

Result<engine::ViewRows> job_list_rows(const Result<engine::JobSummaries>& jobs) {
  if (!jobs) return fail(jobs.error());
  return rows_of_jobs(*jobs);
}

}  // namespace

std::span<const ListKind> Lists::kinds() { return kListKinds; }

Task<Result<engine::ViewRows>> Lists::read(engine::Engine::ReadQuery query) {
  Result<engine::ViewRows> all = fail(ErrorCode::kNotFound, fmt::format("list \"{}\" does not exist", query.view));
  if (query.view == "~about")
    all = history_.info_rows(user_.can_describe_cluster());
  else if (query.view == "~throughput")
    all = user_.can_describe_cluster() ? history_.ingest_rates() : NodeHistory().ingest_rates();
  else if (query.view == "~topics")
    all = co_await cluster_lists_.topics();
  else if (query.view == "~groups")
    all = co_await cluster_lists_.groups();
  else if (query.view == "~objects")
    all = co_await objects();
  else if (query.view == "~alerts")
    all = co_await alerts();
  else if (query.view == "~firings")
    all = co_await firings(query);
  else if (query.view == "~jobs")
    all = job_list_rows(co_await engine_.jobs());
  if (!all) co_return all;
  co_return select_rows(*all, query);
}

Task<Result<engine::ViewRows>> Lists::objects() {
  WEIR_CO_TRY(const std::vector<engine::ObjectStatus> objects, co_await engine_.objects());
  ListRows rows({"name", "kind", "rows", "state", "reason", "warning", "connector", "dead_letters", "job", "owner", "topic"});
  for (const engine::ObjectStatus& object : objects) {
    if (object.kind == sql::ObjectKind::kIndex) continue;  // a part of its view
    rows.text(object.name)
        .text(std::string(name_of(object.kind)))
        .integer_or_null(object.kind == sql::ObjectKind::kTable ? -1 : static_cast<int64_t>(object.rows))
        .text(std::string(state_of(object)));
    rows.text_or_null(reason_of(object)).text_or_null(fmt::format("{}", fmt::join(object.warnings, "\n")));
    rows.json(object.connector ? json_of_connector(*object.connector) : "null");
    rows.integer_or_null(object.dead_letters ? static_cast<int64_t>(*object.dead_letters) : -1);
    rows.text_or_null(object.job_name).text_or_null(object.job_owner).text_or_null(object.flow.topic);
  }
  co_return std::move(rows).take();
}

Task<Result<engine::ViewRows>> Lists::alerts() {
  WEIR_CO_TRY(const std::vector<engine::ObjectStatus> objects, co_await engine_.objects());
  const int64_t midnight = clock_.wall_ms() * 1000 / kDayUs * kDayUs;
  std::map<std::string, FiringCounts> counts;
  // Each state has its own limit, so that many firings in one state do not hide those in another.
  using enum alert::Firing::State;
  for (const alert::Firing::State state : {kSent, kPending, kFailed}) {
    const alert::FiringFilter filter{.states = 1U << std::to_underlying(state)};
    WEIR_CO_TRY(const std::vector<alert::Firing> firings, co_await engine_.firings("", kCountedMax, filter));
    for (const alert::Firing& firing : firings) {
      if (firing.kind == alert::Firing::Kind::kTest) continue;
      FiringCounts& of_alert = counts[firing.alert];
      if (state != kSent || firing.updated_at >= midnight)
        ++(state == kSent ? of_alert.sent_today : state == kPending ? of_alert.pending : of_alert.failed);
    }
  }
  ListRows rows({"name", "text", "notifications", "sent_today", "pending", "failed", "paused", "silenced_until"});
  for (const engine::ObjectStatus& object : objects) {
    if (object.kind != sql::ObjectKind::kAlert) continue;
    const FiringCounts& of_alert = counts[object.name];
    rows.text(object.name)
        .text(object.sql)
        .text_or_null(notification_summary(object.sql))
        .integer(of_alert.sent_today)
        .integer(of_alert.pending)
        .integer(of_alert.failed);
    int64_t silenced_until = 0;
    for (const alert::Silence& silence : object.silences) silenced_until = std::max(silenced_until, silence.until_us);
    rows.json(object.is_paused ? "true" : "false").time(silenced_until);
  }
  co_return std::move(rows).take();
}

Task<Result<engine::ViewRows>> Lists::firings(engine::Engine::ReadQuery query) {
  // The engine returns the newest firings, by alert, state and kind. Any other filter or order needs a longer scan.
  std::string alert;
  alert::FiringFilter filter;
  const bool is_newest_first =
      query.order.empty() || (query.order.front().descending && query.order.front().column == "triggered_at");
  size_t limit = is_newest_first ? query.limit : kCountedMax;
  for (const auto& [column, text] : query.equals) {
    if (column == "alert") {
      alert = text;
    } else if (column == "state" || column == "kind") {
      WEIR_CO_CHECK(set_firing_filter(filter, column, text));
    } else {
      limit = kCountedMax;
    }
  }
  WEIR_CO_TRY(const std::vector<alert::Firing> firings, co_await engine_.firings(std::move(alert), limit, filter));
  co_return rows_of_firings(firings);
}

}  // namespace weir::console
