// Plans TUMBLE, HOP, CUMULATE and SESSION.
#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "weir/sql/parser/window_functions.h"
#include "weir/sql/planner/columns.h"
#include "weir/sql/planner/query_planner.h"
#include "weir/sql/planner/window_arguments.h"

namespace weir::sql {
namespace {

using columnar::TypeKind;

Result<size_t> window_time_column(const SourceText& text, const Relation& from, const Scope& scope, const PlanNode& plan,
                                  const Catalog& catalog) {
  const std::string& column = from.time_column.text;
  const Expr name{.kind = Expr::Kind::kName, .at = from.time_column.at, .words = {from.time_column}};
  WEIR_TRY(const size_t time, Binder(text, scope, syntax_of(from.window_function).name).column(name));
  const columnar::Type& type = scope.schema->fields[time].type;
  if (type.kind != TypeKind::kTimestamptz && type.kind != TypeKind::kTimestamp) {
    return text.error_at(
        name.at, SqlState::kDatatypeMismatch,
        fmt::format("column \"{}\" must be of type timestamptz or timestamp, not type {}", column, name_of(type)),
        "choose the column that holds the event time");
  }
  if (is_event_time(plan, time, catalog)) return time;
  if (from.query != nullptr) {
    return text.error_at(name.at, SqlState::kInvalidColumnReference,
                         fmt::format("column \"{}\" is not an event time column of the subquery", column),
                         fmt::format("select a column with a watermark, or use GROUP BY date_trunc('hour', {})", column));
  }
  return text.error_at(
      name.at, SqlState::kInvalidColumnReference,
      fmt::format("column \"{}\" is not an event time column of \"{}\"", column, from.name.text),
      fmt::format("add WATERMARK FOR {0} AS {0} to the source, or use GROUP BY date_trunc('hour', {0})", column));
}

}  // namespace

std::unexpected<Error> session_group_error(const SourceText& text, Span at) {
  return text.error_at(at, SqlState::kGroupingError, "SESSION requires GROUP BY window_start or window_end",
                       "the other GROUP BY columns separate the sessions: GROUP BY user_id, window_start, window_end");
}

bool QueryPlanner::SessionWindows::has_bound(const std::vector<size_t>& columns) const {
  return std::ranges::any_of(columns, [&](size_t column) { return column == start_column || column == start_column + 1; });
}

Result<void> QueryPlanner::add_windows(const Relation& from, Input& input) const {
  const columnar::SchemaPtr before = input.scope.schema;
  const size_t start = before->fields.size();
  WEIR_TRY(const size_t time, window_time_column(text_, from, input.scope, *input.query.plan, catalog_));
  const std::vector<std::string> bounds = {"window_start", "window_end"};
  for (const std::string& added : bounds) {
    if (!before->find(added)) continue;
    if (from.query != nullptr) {
      return text_.error_at(from.query->at, SqlState::kDuplicateColumn,
                            fmt::format("column \"{}\" of the subquery already exists", added), "rename it with AS");
    }
    return text_.error_at(from.name.at, SqlState::kDuplicateColumn,
                          fmt::format("column \"{}\" of relation \"{}\" already exists", added, from.name.text),
                          "rename it in a view");
  }
  WEIR_TRY(const WindowArguments arguments, bind_window_arguments(text_, from, before->fields[time].type, rules()));
  if (from.window_function == WindowFunction::kSession) {
    const ExpressionPtr unknown = columnar::make_literal({before->fields[time].type, {}});
    input.query.plan = extended(input.query.plan, {unknown, unknown}, bounds);
    input.sessions = SessionWindows{.time_column = time, .start_column = start, .gap_us = arguments.window_us, .at = from.at};
  } else {
    const bool is_cumulative = from.window_function == WindowFunction::kCumulate;
    auto window = std::make_shared<PlanNode>(*windowed(input.query.plan, time, arguments.window_us, arguments.slide_us));
    if (is_cumulative) window->window_kind = PlanNode::WindowKind::kCumulate;
    window->time_zone = arguments.time_zone;
    window->calendar = arguments.calendar;
    input.query.plan = std::move(window);
    // A row belongs to several windows. Those of CUMULATE differ only in their end.
    const bool has_overlaps = arguments.slide_us != 0 && arguments.slide_us != arguments.window_us;
    if (has_overlaps && input.query.is_keyed && rules().adds_window_to_key)
      input.query.key.push_back(is_cumulative ? start + 1 : start);
  }
  input.scope.schema = input.query.plan->schema;
  const std::string relation = input.scope.columns.empty() ? "" : input.scope.columns.front().relation;
  for (size_t i = 0; i < bounds.size(); ++i)
    input.scope.columns.push_back({.relation = relation, .name = bounds[i], .column = start + i});
  return {};
}

// Adds the kWindow step that must directly precede the group, and points the keys in `grouping` to its bounds.
Result<PlanPtr> QueryPlanner::with_sessions(PlanPtr plan, const SessionWindows& sessions, Grouping& grouping) const {
  const auto reads_bound = [&](const ExpressionPtr& value) {
    return value != nullptr && sessions.has_bound(columns_read(*value));
  };
  const auto is_computed = [&](const ExpressionPtr& key) { return reads_bound(key) && !as_column(*key); };
  const auto is_aggregated = [&](const columnar::Aggregate& one) { return reads_bound(one.argument) || reads_bound(one.filter); };
  if (std::ranges::any_of(grouping.keys, is_computed) || std::ranges::any_of(grouping.aggregates, is_aggregated)) {
    return text_.error_at(sessions.at, SqlState::kGroupingError,
                          "the bounds of a session are not allowed in aggregates or in GROUP BY expressions",
                          "group by window_start and window_end, and compute from them in the select list");
  }
  if (std::ranges::none_of(grouping.keys, reads_bound)) return session_group_error(text_, sessions.at);
  const size_t start = plan->schema->fields.size();
  std::vector<ExpressionPtr> columns = columns_of(*plan->schema);
  std::vector<std::string> names = names_of_fields(*plan->schema);
  names[sessions.start_column] = "?window_start?";
  names[sessions.start_column + 1] = "?window_end?";
  auto window = std::make_shared<PlanNode>(
      *windowed(mapped(std::move(plan), std::move(columns), std::move(names)), sessions.time_column, sessions.gap_us));
  window->window_kind = PlanNode::WindowKind::kSession;
  for (ExpressionPtr& key : grouping.keys) {
    if (reads_bound(key)) key = column_of(*window->schema, start + columns_read(*key).front() - sessions.start_column);
  }
  return window;
}

}  // namespace weir::sql
