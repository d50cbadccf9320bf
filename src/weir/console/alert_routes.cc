#include "weir/console/engine_routes.h"

#include <optional>
#include <string>
#include <vector>

#include <fmt/core.h>

#include "weir/codec/json_writer.h"
#include "weir/console/alert_periods.h"
#include "weir/console/json.h"
#include "weir/engine/definition_version.h"
#include "weir/http/json_response.h"
#include "weir/sql/parser/parser.h"
#include "weir/sql/parser/print.h"

namespace weir::console {
namespace {

std::string silence_condition(const alert::Silence& silence) {
  std::string text;
  for (const auto& [column, values] : silence.matches) {
    std::string list;
    for (const std::string& value : values) list += (list.empty() ? "" : ", ") + sql::print_string(value);
    text += (text.empty() ? "" : " AND ") + sql::print_name(column);
    text += values.empty() ? " IS NULL" : values.size() == 1 ? " = " + list : " IN (" + list + ")";
  }
  return text.empty() ? "true" : text;
}

void write_alert_definition(const sql::SourceText& text, const sql::CreateAlertStatement& statement, codec::JsonWriter& json) {
  const auto clause = [&](std::string_view name, const std::optional<sql::Identifier>& written) {
    json.field(name, written ? std::optional<std::string_view>(written->text) : std::nullopt);
  };
  const auto columns = [&](const std::vector<sql::Identifier>& names) {
    json.begin_array();
    for (const sql::Identifier& name : names) json.value(name.text);
    json.end_array();
  };
  const auto options = [&](std::string_view name, const std::vector<sql::Option>& written) {
    json.key(name).begin_object();
    for (const sql::Option& option : written) json.field(option.name.text, option.value.text);
    json.end_object();
  };
  json.begin_object().field("query", text.at(statement.query.at)).key("key");
  if (statement.key) {
    columns(*statement.key);
  } else {
    json.null();
  }
  clause("delay", statement.delay);
  clause("cooldown", statement.cooldown);
  options("options", statement.options);
  json.field("emit_on_window_close", statement.emit_on_window_close.has_value()).key("notifications").begin_array();
  for (const sql::NotificationCall& call : statement.notifications) {
    json.begin_object().field("type", call.channel.text);
    options("arguments", call.arguments);
    json.end_object();
  }
  json.end_array().field("send_resolved", statement.send_resolved.has_value()).key("group_by");
  columns(statement.group_by);
  clause("group_wait", statement.group_wait);
  const std::string_view limit = statement.hourly_limit ? std::string_view(statement.hourly_limit->text) : "null";
  json.key("limit_per_hour").raw(limit.substr(limit.find_first_not_of('0'))).end_object();  // the binder has checked it
}

void write_alert(const engine::ObjectStatus& object, codec::JsonWriter& json) {
  // The engine replaces a definition that the user may not see with a comment.
  const sql::SourceText text(object.sql);
  const Result<std::optional<sql::Statement>> parsed = sql::parse_first_statement(text);
  const auto* const statement = parsed && *parsed ? std::get_if<sql::CreateAlertStatement>(&(*parsed)->what) : nullptr;
  const auto if_visible = [&](std::string_view value) { return statement != nullptr ? null_if_empty(value) : std::nullopt; };
  json.begin_object().field("name", object.name).field("unit", object.unit).field("sql", if_visible(object.sql));
  json.field("version", if_visible(engine::definition_version_of(object.sql)));
  json.field("paused", object.is_paused).field("error", null_if_empty(object.is_paused ? "" : reason_of(object)));
  json.key("silences").begin_array();
  for (const alert::Silence& silence : object.silences) {
    json.begin_object().field("where", if_visible(silence_condition(silence)));
    json.field("since", silence.since_us / 1000).field("until", silence.until_us / 1000);
    json.field("user", if_visible(silence.user)).field("comment", if_visible(silence.comment)).end_object();
  }
  json.end_array().key("definition");
  if (statement != nullptr) {
    write_alert_definition(text, *statement, json);
  } else {
    json.null();
  }
  json.end_object();
}

}  // namespace

void AlertRoutes::add_routes(http::Router& router) {
  router.add("GET", "/api/alerts", *this, &AlertRoutes::list);
  router.add("GET", "/api/alerts/{name}", *this, &AlertRoutes::get);
  router.add("GET", "/api/active-firings", *this, &AlertRoutes::periods);
  router.add("GET", "/api/dashboards/{name}/annotations", *this, &AlertRoutes::periods);
}

Task<http::Response> AlertRoutes::periods(http::Request request) {
  const Result<engine::PeriodQuery> query = period_query_of(request);
  if (!query) co_return http::json_error(query.error());
  // The states are read first, so that an alert that has just caught up is not reported with its earlier periods.
  const auto objects = co_await engine_.objects();
  if (!objects) co_return http::json_error(objects.error());
  engine::PeriodQuery one_more = *query;
  ++one_more.limit;
  const auto alerts = co_await engine_.periods(std::move(one_more));
  co_return alerts ? http::json_response(periods_json(*query, *objects, *alerts)) : http::json_error(alerts.error());
}

Task<http::Response> AlertRoutes::list(http::Request /*request*/) {
  const auto objects = co_await engine_.objects();
  if (!objects) co_return http::json_error(objects.error());
  codec::JsonWriter json;
  json.begin_object().key("alerts").begin_array();
  for (const engine::ObjectStatus& object : *objects) {
    if (object.kind == sql::ObjectKind::kAlert) write_alert(object, json);
  }
  co_return http::json_response(json.end_array().end_object().take());
}

Task<http::Response> AlertRoutes::get(http::Request request) {
  const auto objects = co_await engine_.objects();
  if (!objects) co_return http::json_error(objects.error());
  for (const engine::ObjectStatus& object : *objects) {
    if (object.kind != sql::ObjectKind::kAlert || object.name != request.path_value("name")) continue;
    codec::JsonWriter json;
    write_alert(object, json);
    co_return http::json_response(json.take());
  }
  co_return http::json_error(404, fmt::format("alert \"{}\" does not exist", request.path_value("name")));
}

}  // namespace weir::console
