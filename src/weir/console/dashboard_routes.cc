#include "weir/console/engine_routes.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/codec/json.h"
#include "weir/columnar/time/time_zone.h"
#include "weir/console/live/dashboard_feeds.h"
#include "weir/console/panel_alert/alert_query.h"
#include "weir/console/sql_error.h"
#include "weir/console/sql_text.h"
#include "weir/http/json_response.h"
#include "weir/http/text.h"

namespace weir::console {
namespace {

constexpr int64_t kRangeBoundMaxMs = 60'000'000'000'000;  // 1,900 years
constexpr int64_t kSourceRecordsDefault = 1000;
constexpr int64_t kSourceRecordsMax = 100'000;
constexpr Duration kSourceRecordsTimeMax = 100s;
constexpr size_t kSelectedRowBytesMax = size_t{5} << 20;
constexpr size_t kPanelAlertBytesMax = size_t{256} << 10;
constexpr std::string_view kSelectedRowTypes[] = {"application/json", "application/x-www-form-urlencoded"};

Result<int64_t> range_milliseconds(const http::Field& parameter) {
  const std::string& text = parameter.value;
  const bool is_length = parameter.name == "last";
  if (is_length && text == "all") return 0;
  if (const auto ms = parse_integer<int64_t>(text, {.min = is_length ? 1 : -kRangeBoundMaxMs, .max = kRangeBoundMaxMs}))
    return *ms;
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("{} must be {}, within 1,900 years, not \"{}\"", parameter.name,
                          is_length ? "all or a number of milliseconds" : "a number of milliseconds", text));
}

// A browser may know a zone that the node does not, so it also sends its offset.
Result<void> check_viewer_zone(const std::string& zone, const std::vector<http::Field>& parameters) {
  const auto is_offset = [](const http::Field& one) { return one.name == "utc_offset"; };
  if (zone.empty() || std::ranges::any_of(parameters, is_offset) || columnar::TimeZone::find_setting(zone)) return {};
  return fail(ErrorCode::kInvalidArgument, fmt::format("time zone \"{}\" not recognized", zone));
}

Result<engine::DashboardQuery::Records> selected_row_of(const std::string& body) {
  using Kind = codec::JsonValue::Kind;
  const auto invalid = [](std::string message) { return fail(ErrorCode::kInvalidArgument, std::move(message)); };
  const Result<codec::JsonValue> json = codec::parse_json(body);
  if (!json || json->field("panel") == nullptr || json->field("row") == nullptr || json->field("row")->kind != Kind::kArray)
    return invalid(R"(expected a JSON object such as {"panel":0,"row":["lab","3"],"column":1})");
  engine::DashboardQuery::Records records{.limit = kSourceRecordsDefault};
  for (const codec::JsonValue& cell : json->field("row")->items) {
    if (!cell.is_null() && (cell.kind != Kind::kText || http::sanitize_utf8(cell.text) != cell.text))
      return invalid("the cells of row must be UTF-8 strings or null");
    records.row.push_back(cell.is_null() ? std::nullopt : std::optional(cell.text));
  }
  for (const auto& [name, value] : json->fields) {
    if (name == "row" || (name == "column" && value.is_null())) continue;
    if (name != "panel" && name != "column" && name != "limit")
      return invalid(fmt::format("unknown field \"{}\"; expected panel, row, column or limit", name));
    if (!value.whole || *value.whole < 0 || *value.whole > kSourceRecordsMax)
      return invalid(fmt::format("{} must be an integer from 0 to {}", name, kSourceRecordsMax));
    const auto number = static_cast<size_t>(*value.whole);
    if (name == "panel") records.panel = number;
    if (name == "column") records.column = number;
    if (name == "limit") records.limit = number;
  }
  return records;
}

}  // namespace

Result<engine::DashboardQuery> dashboard_query_of(const std::vector<http::Field>& parameters) {
  engine::DashboardQuery query;
  for (const http::Field& parameter : parameters) {
    const auto& [name, value] = parameter;
    if (const std::string both = fmt::format("{}={}", name, value); http::sanitize_utf8(both) != both || both.contains('\0'))
      return fail(ErrorCode::kInvalidArgument, "the parameters of a dashboard must be UTF-8 without zero bytes");
    if (name == "name") {
      query.name = value;
    } else if (name.starts_with("var.")) {
      query.variables.emplace_back(name.substr(4), value);
    } else if (name == "null") {
      query.variables.emplace_back(value, std::nullopt);
    } else if (name == "time_zone") {
      query.time_zone = value;
    } else if (name == "utc_offset") {
      WEIR_TRY(query.utc_offset_ms, range_milliseconds(parameter));
    } else if (name == "from" || name == "to" || name == "last") {
      WEIR_TRY(const int64_t ms, range_milliseconds(parameter));
      (name == "from" ? query.from_ms : name == "to" ? query.to_ms : query.last_ms) = ms;
    } else {
      return fail(
          ErrorCode::kInvalidArgument,
          fmt::format("unknown parameter \"{}\"; expected from, to, last, time_zone, utc_offset, var.NAME or null", name));
    }
  }
  if ((query.from_ms || query.to_ms) && (!query.from_ms || !query.to_ms || *query.from_ms > *query.to_ms || query.last_ms))
    return fail(ErrorCode::kInvalidArgument, "a time range is either last, or from and a later to");
  WEIR_CHECK(check_viewer_zone(query.time_zone, parameters));
  return query;
}

void DashboardRoutes::add_routes(http::Router& router) {
  router.add("GET", "/api/dashboards", *this, &DashboardRoutes::get);
  router.add("POST", "/api/dashboards/preview", *this, &DashboardRoutes::preview, sql_body());
  router.add("POST", "/api/dashboards/records", *this, &DashboardRoutes::records,
             {.content_types = kSelectedRowTypes, .body_bytes_max = kSelectedRowBytesMax});
  router.add("POST", "/api/panel-alert", *this, &DashboardRoutes::panel_alert,
             {.content_types = kSelectedRowTypes, .body_bytes_max = kPanelAlertBytesMax});
  router.add("GET", "/api/dashboards/{name}", *this, &DashboardRoutes::get);
}

Task<http::Response> DashboardRoutes::get(http::Request request) {
  engine::DashboardQuery query;
  if (!request.path_values.empty()) query.name = request.path_value("name");
  Result<engine::DashboardRows> found = co_await engine_.read_dashboard(std::move(query), request.gone);
  co_return found ? http::json_response(std::move(found->definition)) : http::json_error(found.error());
}

Task<http::Response> DashboardRoutes::preview(http::Request request) {
  const bool omits_rows =
      std::erase_if(request.parameters, [](const http::Field& one) { return one.name == "rows" && one.value == "false"; }) > 0;
  Result<engine::DashboardQuery> query = dashboard_query_of(request.parameters);
  if (!query) co_return http::json_error(query.error());
  Result<std::string> sql = sql_of(request);
  if (!sql) co_return sql_error(sql.error());
  if (sql->empty()) co_return http::json_error(400, "expected a single CREATE DASHBOARD statement");
  query->draft = std::move(*sql);
  query->omits_rows = omits_rows;
  query->time_max = DashboardFeeds::kQueryTimeMax;
  Result<engine::DashboardRows> found = co_await engine_.read_dashboard(*query, request.gone);
  if (!found) co_return sql_error(found.error());
  DashboardState state;
  state.set_definition(*found, 1);
  query->definition_version = found->definition_version;
  for (size_t i = 0; i < found->queries.size(); ++i) query->wanted.push_back({.index = i});
  found = co_await engine_.read_dashboard(*query, request.gone);
  if (!found) co_return sql_error(found.error());
  for (engine::PanelRows& result : found->results) state.update(std::move(result), 1);
  co_return http::json_response(state.changes_since(0));
}

Task<http::Response> DashboardRoutes::records(http::Request request) {
  Result<engine::DashboardQuery> query = dashboard_query_of(request.parameters);
  if (!query) co_return http::json_error(query.error());
  if (query->name.empty()) co_return http::json_error(400, "the parameter name is required");
  Result<engine::DashboardQuery::Records> row = selected_row_of(request.body);
  if (!row) co_return http::json_error(row.error());
  query->records = std::move(*row);
  query->checks_permissions = true;
  query->time_max = kSourceRecordsTimeMax;
  Result<engine::DashboardRows> found = co_await engine_.read_dashboard(std::move(*query), request.gone);
  co_return found ? http::json_response(std::move(found->records)) : sql_error(found.error());
}

Task<http::Response> DashboardRoutes::panel_alert(http::Request request) {
  const Result<PanelAlertRequest> parsed = parse_panel_alert_request(request.body);
  if (!parsed) co_return http::json_error(parsed.error());
  Result<std::string> json = panel_alert_json(*parsed);
  co_return json ? http::json_response(std::move(*json)) : http::json_error(json.error());
}

}  // namespace weir::console
