#include "weir/sql/dashboard.h"

#include <algorithm>

#include "weir/columnar/time/calendar.h"
#include "weir/columnar/value_limit.h"
#include "weir/sql/binder/expression/function_scope.h"
#include "weir/sql/binder/statement/statement_parts.h"
#include "weir/sql/panel_kinds.h"
#include "weir/sql/parser/grammar.h"
#include "weir/sql/planner/columns.h"
#include "weir/sql/planner/planning_budget.h"
#include "weir/sql/session_time_zone.h"

namespace weir::sql {
namespace {

using columnar::TypeKind;

// The bounds of all time: the years 1 and 9999.
constexpr columnar::TimestampUs kEarliestRangeUs = -62'135'596'800'000'000;
constexpr columnar::TimestampUs kLatestRangeUs = 253'402'214'400'000'000;

// For an array, the empty string is NULL, and a text that is no array literal is the only element.
std::optional<std::string> variable_value(const Dashboard::Variable& variable, const std::optional<std::string>& text) {
  if (!text || !variable.type.ends_with("[]") || text->starts_with('{')) return text;
  if (text->empty()) return std::nullopt;
  std::string array = "{\"";
  for (const char c : *text) {
    if (c == '"' || c == '\\') array += '\\';
    array += c;
  }
  return array + "\"}";
}

// The start of an interval that ends at `end`. Days and months follow the calendar of their zone.
int64_t start_of_bin_ending(int64_t end, const TimeBins& bins) {
  constexpr int64_t kMonthsMax = 12'000;
  const int64_t length_us = std::clamp<int64_t>(bins.us, 0, -kEarliestRangeUs);
  if (bins.months == 0 && length_us % columnar::detail::kDayUs != 0) return end - length_us;
  const columnar::TimeZone zone = columnar::TimeZone::find(bins.time_zone).value_or(columnar::TimeZone());
  const int64_t local = zone.to_local(end);
  const int64_t day = columnar::detail::floor_days(local);
  columnar::detail::CivilDate date = columnar::detail::civil_of(day);
  const int64_t month = date.year * 12 + date.month - 1 - std::clamp<int64_t>(bins.months, 0, kMonthsMax);
  date.year = columnar::detail::floor_divide(month, 12);
  date.month = static_cast<int>(month - date.year * 12) + 1;
  date.day = std::min(date.day, columnar::detail::days_in_month(date.year, date.month));
  return zone.to_utc(local - (day - columnar::detail::days_of(date)) * columnar::detail::kDayUs - length_us);
}

// Keeps the rows whose time is in the range, or whose interval overlaps it.
Result<PlanPtr> within_time_range(const PlanPtr& plan, size_t column, const DashboardSelection& selection,
                                  const Catalog& catalog) {
  std::optional<TimeBins> bins = column_origins(*plan, catalog)[column].bins;
  if (!bins && plan->schema->fields[column].type.kind == TypeKind::kDate) bins = TimeBins{.us = columnar::detail::kDayUs};
  const bool is_local = plan->schema->fields[column].type.kind != TypeKind::kTimestamptz;
  const columnar::Type type{is_local ? TypeKind::kTimestamp : TypeKind::kTimestamptz};
  WEIR_TRY(const ExpressionPtr time, columnar::make_cast(column_of(*plan->schema, column), type));
  const std::optional<columnar::TimeZone> zone = columnar::TimeZone::find_setting(selection.time_zone);
  std::vector<ExpressionPtr> conditions;
  const auto in_column = [&](int64_t bound) {
    if (!is_local) return bound;
    return zone ? zone->to_local(bound) : bound + selection.utc_offset_us;
  };
  const auto require = [&](const char* comparison, int64_t bound) {
    conditions.push_back(checked_call(comparison, {time, columnar::make_literal({type, bound})}));
  };
  if (bins && is_local) bins->time_zone.clear();
  if (selection.from_us) {
    const int64_t from = in_column(*selection.from_us);
    require(bins ? ">" : ">=", bins && !bins->is_end ? start_of_bin_ending(from, *bins) : from);
  }
  if (selection.to_us) require("<=", in_column(*selection.to_us) + (bins && bins->is_end ? bins->us : 0));
  return filtered(plan, conditions);
}

// Reverses an order that begins with ascending times. A query without an order is sorted by its time and its text columns.
bool order_newest_first(Query& query, size_t time) {
  if (query.order.empty()) {
    query.order.push_back({time, {}});
    for (size_t i = 0; i < query.names.size(); ++i) {
      if (query.plan->schema->fields[i].type.kind == TypeKind::kText) query.order.push_back({i, {}});
    }
  }
  if (query.order.front().column != time || query.order.front().order.is_descending) return false;
  for (ResultOrder& by : query.order) {
    by.order.is_descending = !by.order.is_descending;
    by.order.has_nulls_first = !by.order.has_nulls_first;
  }
  return true;
}

}  // namespace

std::vector<VariableBinding> time_range_variables(columnar::TimestampUs from_us, columnar::TimestampUs to_us) {
  const TypeName type{.name = "timestamptz", .parameters = {}, .at = {}};
  return {{"time_from", type, columnar::text_of({{TypeKind::kTimestamptz}, from_us})},
          {"time_to", type, columnar::text_of({{TypeKind::kTimestamptz}, to_us})}};
}

Result<PreparedPanel> bind_panel_query(const StatementContext& context, const SelectStatement& statement,
                                       const Dashboard::Query& query, const DashboardSelection& selection) {
  FunctionScope functions(context.catalog, FunctionScope::Use::kDashboard);
  QueryPlanner planner(context.text, context.catalog);
  WEIR_TRY(QueryPlanner::AdHocQuery planned, planner.plan_ad_hoc(statement));
  PreparedPanel panel;
  const PanelTime use = query.kind.empty() ? PanelTime::kIgnored : find_panel_kind(query.kind)->time;
  const std::optional<size_t> time =
      use != PanelTime::kIgnored ? panel_time_column(panel_columns(*planned.query.plan, planned.query.names), query.options)
                                 : std::nullopt;
  panel.is_filtered = time && use == PanelTime::kFiltered;
  if (panel.is_filtered && selection.from_us) {
    WEIR_TRY(planned.query.plan, within_time_range(planned.query.plan, *time, selection, context.catalog));
  }
  panel.is_reversed = time && !planned.limit && planned.offset == 0 && order_newest_first(planned.query, *time);
  planned.limit = std::min<uint64_t>(planned.limit.value_or(UINT64_MAX), kDashboardRowsMax + 1);
  panel.logical_plan = planned.query.plan;
  if (planned.query.is_keyed) panel.key = planned.query.key;
  WEIR_TRY(SelectRows rows, select_rows_of(context, statement, std::move(planned)));
  rows.is_ordered = rows.is_ordered || panel.is_reversed;
  panel.description = describe_panel(*rows.plan, rows.names, context.catalog, query.kind, query.options);
  panel.statement = {"SELECT", std::move(rows), false, planner.reads()};
  functions.share_calls().add_names_to(panel.statement.reads);
  return panel;
}

Result<PreparedPanel> prepare_panel(const Dashboard& dashboard, const Dashboard::Query& query,
                                    const DashboardSelection& selection, const Catalog& catalog, columnar::TimestampUs now) {
  SourceText text(query.sql, nullptr, now, catalog.user());
  PlanningBudget budget(query.sql.size());
  budget.begin_statement(query.sql.size());
  text.set_budget(&budget);
  const columnar::ValueLimitScope values(columnar::ValueLimit{kConstantBytesMax, kConstantBytesMax});
  const columnar::FoldingScope folding{std::optional(kFoldedBytesMax)};
  std::vector<VariableBinding> variables = time_range_variables(
      selection.from_us.value_or(kEarliestRangeUs), selection.to_us.value_or(selection.from_us ? now : kLatestRangeUs));
  for (const Dashboard::Variable& variable : dashboard.variables) {
    VariableBinding& binding = variables.emplace_back(variable.binding);
    for (const auto& [name, value] : selection.variables) {
      if (name == binding.name) binding.value = variable_value(variable, value);
    }
  }
  const columnar::ZoneContext zone = zone_of_setting(dashboard.time_zone);
  const columnar::TimeZoneScope zone_scope(zone);
  DashboardSelection zoned = selection;
  if (!dashboard.time_zone.empty()) zoned.time_zone = dashboard.time_zone;
  TokenStream in(text);
  std::vector<std::string> topics;
  WEIR_TRY(const SelectStatement statement, parse_dashboard_query(in, variables, &topics));
  return bind_panel_query({text, catalog, statement.query.at}, statement, query, zoned);
}

}  // namespace weir::sql
