#include "weir/console/alert_periods.h"

#include <algorithm>
#include <span>

#include <fmt/core.h>

#include "weir/base/text.h"
#include "weir/codec/json_writer.h"
#include "weir/console/json.h"
#include "weir/console/view_routes.h"
#include "weir/engine/dashboard/dashboard_json.h"
#include "weir/http/text.h"

namespace weir::console {
namespace {

constexpr size_t kPeriodsDefault = 100;
constexpr size_t kPeriodsMax = 10'000;
constexpr int64_t kAlertHeldBackMaxUs = 60'000'000;

Result<int64_t> period_bound_us(std::string_view name, std::string_view text) {
  const auto ms = parse_integer<int64_t>(text);
  if (ms && *ms > INT64_MIN / 1000 && *ms < INT64_MAX / 1000) return *ms * 1000;
  return fail(ErrorCode::kInvalidArgument, fmt::format("{} must be a number of milliseconds since 1970", name));
}

std::optional<int64_t> period_time_ms(streams::TimestampUs time) {
  return time == streams::kNoTime || time == alert::FiringPeriod::kOpenEnd ? std::nullopt : std::optional(time / 1000);
}

// Whether the periods are up to date, and the reason if they are not.
std::pair<std::string_view, std::string> evaluation_state(const engine::ObjectStatus& object, const engine::AlertPeriods& found) {
  if (object.is_paused) return {"paused", ""};
  if (!reason_of(object).empty()) return {"stopped", reason_of(object)};
  if (!found.error.empty()) return {"unavailable", found.error};
  if (state_of(object) != "up to date" || !found.list.is_known) return {"catching up", ""};
  if (object.job.alert.is_held) return {"catching up", "a transaction or snapshot of its input is incomplete"};
  for (const streams::SourceTime& time : object.job.sources) {
    if (object.job.alert.waiting_rows > 0 && !time.is_idle && time.held_back_us > kAlertHeldBackMaxUs)
      return {"catching up", fmt::format("a partition of source \"{}\" holds back its event time", time.source)};
  }
  return {"up to date", ""};
}

void write_period(const alert::FiringPeriod& period, bool is_annotation, codec::JsonWriter& json) {
  json.begin_object().field("id", null_if_empty(period.id == 0 ? "" : fmt::format("{:016x}", period.id)));
  json.field("since", period_time_ms(period.since));
  if (is_annotation)
    json.field("from", period_time_ms(period.from)).field("to", period_time_ms(period.to)).field("local", period.is_local);
  // Only a waiting key has an end without a start.
  if (!is_annotation && !period_time_ms(period.from) && period_time_ms(period.to))
    json.field("cooldown_until", period_time_ms(period.to));
  json.key("row").begin_object();
  for (const auto& [name, value] : period.row) {
    std::string cell;
    engine::append_json_cell(cell, value);
    json.key(name).raw(cell);
  }
  json.end_object().end_object();
}

void write_period_lists(const engine::PeriodQuery& query, const engine::AlertPeriods& found, codec::JsonWriter& json) {
  const alert::PeriodList& list = found.list;
  const auto write_list = [&](std::string_view name, std::span<const alert::FiringPeriod> periods) {
    json.key(name).begin_array();
    for (const alert::FiringPeriod& period : periods.first(std::min(periods.size(), query.limit)))
      write_period(period, !query.dashboard.empty(), json);
    json.end_array();
  };
  json.key("key").array(list.key).field("truncated", std::max(list.periods.size(), list.waiting.size()) > query.limit);
  write_list("firings", list.periods);
  if (!query.dashboard.empty()) {
    json.key("panels").array(found.panels);
    return;
  }
  json.field("count", list.active_count).field("since", period_time_ms(list.oldest_since));
  write_list("waiting", list.waiting);
  json.field("waiting_count", list.waiting_count).key("last_event");
  if (list.last_event) {
    write_period(*list.last_event, false, json);
  } else {
    json.null();
  }
}

}  // namespace

Result<engine::PeriodQuery> period_query_of(const http::Request& request) {
  engine::PeriodQuery query{.dashboard = request.path_values.empty() ? "" : request.path_value("name"), .limit = kPeriodsDefault};
  for (const auto& [name, value] : request.parameters) {
    if (name == "alert") {
      query.alert = value;
    } else if (name == "limit") {
      WEIR_TRY(query.limit, parse_limit(value, kPeriodsMax));
    } else if ((name == "from" || name == "to") && !query.dashboard.empty()) {
      WEIR_TRY(const int64_t time, period_bound_us(name, value));
      (name == "from" ? query.range.from : query.range.to) = time;
    } else {
      return fail(ErrorCode::kInvalidArgument, fmt::format("unknown parameter \"{}\"", http::sanitize_utf8(name)));
    }
  }
  if (query.range.from > query.range.to) return fail(ErrorCode::kInvalidArgument, "from must not be later than to");
  return query;
}

std::string periods_json(const engine::PeriodQuery& query, const std::vector<engine::ObjectStatus>& objects,
                         const std::vector<engine::AlertPeriods>& alerts) {
  const engine::AlertPeriods denied{.alert = "", .error = "permission denied for its firings"};
  codec::JsonWriter json;
  json.begin_object().key("alerts").begin_array();
  for (const engine::ObjectStatus& object : objects) {
    if (object.kind != sql::ObjectKind::kAlert || (!query.alert.empty() && object.name != query.alert)) continue;
    const auto readable = std::ranges::find(alerts, object.name, &engine::AlertPeriods::alert);
    if (readable == alerts.end() && !query.dashboard.empty()) continue;
    const engine::AlertPeriods& found = readable == alerts.end() ? denied : *readable;
    const auto [state, reason] = evaluation_state(object, found);
    json.begin_object().field("name", object.name).field("state", state).field("reason", null_if_empty(reason));
    json.key("warnings").array(object.warnings);
    if (!object.warnings.empty()) json.key("warning_objects").raw(json_of_warnings(object.warning_objects));
    write_period_lists(query, found, json);
    json.field("kind", name_of(object.alert_kind));
    json.end_object();
  }
  return json.end_array().end_object().take();
}

}  // namespace weir::console
