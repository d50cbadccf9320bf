#include "weir/engine/dashboard/dashboard_json.h"

#include <optional>

#include "weir/codec/json.h"
#include "weir/codec/json_writer.h"
#include "weir/engine/catalog/objects.h"
#include "weir/engine/definition_version.h"
#include "weir/sql/dashboard.h"

namespace weir::engine {
namespace {

constexpr std::string_view kHiddenDashboardSql = "-- permission denied for the definition of this dashboard";

std::optional<std::string_view> text_or_null(std::string_view text) { return text.empty() ? std::nullopt : std::optional(text); }

void add_dashboard_options(codec::JsonWriter& json, const sql::Dashboard::Options& options) {
  json.key("options").begin_object();
  for (const auto& [name, value] : options) json.field(name, value);
  json.end_object();
}

}  // namespace

std::string dashboard_json(const sql::Object& object, const std::string& unit, bool shows_sql) {
  const sql::Dashboard& dashboard = *object.dashboard;
  const auto shown = [&](std::string_view sql) { return shows_sql ? sql : kHiddenDashboardSql; };
  const auto sql_of = [&](std::optional<size_t> query) {
    return text_or_null(query ? shown(dashboard.queries[*query].sql) : "");
  };
  codec::JsonWriter json;
  json.begin_object().field("name", object.name).field("unit", text_or_null(unit)).field("sql", shown(object.text));
  json.field("version", text_or_null(shows_sql ? definition_version_of(object.text) : ""));
  add_dashboard_options(json, dashboard.options);
  json.field("time_range_ms", dashboard.time_range_us == 0 ? std::nullopt : std::optional(dashboard.time_range_us / 1000));
  json.key("variables").begin_array();
  for (const sql::Dashboard::Variable& variable : dashboard.variables) {
    json.begin_object().field("name", variable.binding.name).field("type", text_or_null(variable.type));
    json.field("default", variable.binding.value).field("sql", sql_of(variable.query)).end_object();
  }
  json.end_array().key("panels").begin_array();
  for (const sql::Dashboard::Panel& panel : dashboard.panels) {
    add_dashboard_options(json.begin_object().field("kind", panel.kind).field("title", panel.title), panel.options);
    if (panel.query && dashboard.queries[*panel.query].uses_time_range) json.field("uses_time_range", true);
    if (panel.query && dashboard.queries[*panel.query].is_append_only) json.field("is_append_only", true);
    json.field("sql", sql_of(panel.query)).end_object();
  }
  return json.end_array().end_object().take();
}

std::string dashboard_list_json(const Objects& objects, const sql::Catalog& visible) {
  codec::JsonWriter json;
  json.begin_object().key("dashboards").begin_array();
  for (const auto& [name, object] : visible.all()) {
    const ObjectEntry* const entry = object->kind == sql::ObjectKind::kDashboard ? objects.entry(name) : nullptr;
    if (entry == nullptr) continue;
    std::string_view title;
    std::optional<size_t> panels;
    if (object->dashboard != nullptr) {
      panels = object->dashboard->panels.size();
      for (const auto& [option, value] : object->dashboard->options) {
        if (option == "title") title = value;
      }
    }
    json.begin_object().field("name", name).field("unit", text_or_null(entry->unit));
    json.field("title", text_or_null(title)).field("panels", panels).end_object();
  }
  return json.end_array().end_object().take();
}

std::string columns_json(const columnar::Schema& schema) {
  codec::JsonWriter json;
  json.begin_array();
  for (const columnar::Field& field : schema.fields)
    json.begin_object().field("name", field.name).field("type", name_of(field.type)).end_object();
  return json.end_array().take();
}

std::string columns_json(const columnar::Schema& schema, const sql::PanelDescription& description) {
  codec::JsonWriter json;
  json.begin_array();
  for (size_t i = 0; i < description.size(); ++i) {
    const columnar::Field& field = schema.fields[i];
    const sql::ColumnDescription& column = description[i];
    json.begin_object().field("name", field.name).field("type", name_of(field.type)).field("role", sql::role_name(column.role));
    if (column.is_key) json.field("is_key", true);
    if (column.is_sum) json.field("is_sum", true);
    if (field.type.kind == columnar::TypeKind::kNumeric && field.type.precision > 0)
      json.field("scale", int64_t{field.type.scale});
    if (column.bins && (column.bins->months > 0 || column.bins->us >= 1000)) {
      json.key("interval").begin_object().field("months", column.bins->months).field("ms", column.bins->us / 1000).end_object();
      if (!column.bins->time_zone.empty()) json.field("time_zone", column.bins->time_zone);
      if (column.bins->is_end) json.field("is_end", true);
    }
    json.end_object();
  }
  return json.end_array().take();
}

void append_json_cell(std::string& out, const columnar::Value& value) {
  const std::string json = columnar::json_of(value);
  const bool is_json = value.type.kind == columnar::TypeKind::kJsonb || value.type.kind == columnar::TypeKind::kArray;
  out += value.is_null() || (json.starts_with('"') && !is_json) ? json : codec::json_string(json);
}

}  // namespace weir::engine
