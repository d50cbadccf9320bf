#include "weir/sql/provenance/record_queries.h"

#include <algorithm>
#include <cmath>
#include <iterator>

#include <fmt/format.h>

#include "weir/sql/optimizer/physical_plan.h"
#include "weir/sql/optimizer/steps.h"
#include "weir/sql/planner/columns.h"
#include "weir/sql/planner/planning_budget.h"
#include "weir/sql/planner/query_planner.h"
#include "weir/sql/provenance/expanded_views.h"
#include "weir/sql/provenance/record_paths.h"
#include "weir/sql/replayed_source.h"

namespace weir::sql {
namespace {

using columnar::TypeKind;

// Whether one of `columns` is computed from an aggregate or a window function.
bool is_computed_over_rows(const PlanNode& step, const std::set<size_t>& columns) {
  if (step.inputs.empty() || columns.empty()) return false;
  if (step.kind == PlanNode::Kind::kGroup || step.kind == PlanNode::Kind::kMatch) return *columns.rbegin() >= step.columns.size();
  const size_t before = step.inputs[0]->schema->fields.size();
  std::set<size_t> first;
  std::set<size_t> appended;
  for (const size_t column : columns) {
    if (step.kind == PlanNode::Kind::kMap) {
      for (const size_t read : columns_read(*step.columns[column])) first.insert(read);
    } else if (column < before) {
      first.insert(column);
    } else {
      appended.insert(column - before);
    }
  }
  if (step.kind == PlanNode::Kind::kRank && !appended.empty()) return true;
  for (size_t i = 0; i < step.inputs.size(); ++i) {
    if (is_computed_over_rows(*step.inputs[i], step.kind == PlanNode::Kind::kJoin && i == 1 ? appended : first)) return true;
  }
  return false;
}

// With `is_rounded`, floating-point values may differ as much as sums in another order do.
Result<ExpressionPtr> equals_cell(ExpressionPtr value, const std::optional<std::string>& cell, bool is_rounded) {
  if (!cell) return columnar::make_call("is null", {value});
  if (value->type().kind == TypeKind::kArray) {
    WEIR_TRY(value, columnar::make_call("to_jsonb", {value}));
  }
  WEIR_TRY(const ExpressionPtr wanted, columnar::make_cast(columnar::make_literal({columnar::Type{}, *cell}), value->type()));
  WEIR_TRY(const columnar::Value known, columnar::constant(*wanted));
  WEIR_TRY(ExpressionPtr equal, columnar::make_call("=", {value, wanted}));
  const double* const number = std::get_if<double>(&known.datum);
  if (!is_rounded || number == nullptr || !std::isfinite(*number)) return equal;
  const double margin = std::abs(*number) * 1e-12;
  return all_of({checked_call(">=", {value, columnar::make_literal({{TypeKind::kFloat8}, *number - margin})}),
                 checked_call("<=", {value, columnar::make_literal({{TypeKind::kFloat8}, *number + margin})})});
}

Result<std::vector<ExpressionPtr>> equal_cells(const PlanNode& plan, const SelectedRow& row, const std::set<size_t>& columns,
                                               bool is_rounded) {
  std::vector<ExpressionPtr> conditions;
  for (const size_t i : columns) {
    WEIR_TRY(conditions.emplace_back(), equals_cell(column_of(*plan.schema, i), row.cells[i], is_rounded));
  }
  return conditions;
}

PlanPtr first_rows_by(const PlanPtr& plan, const std::vector<SelectRows::Order>& order, uint64_t offset,
                      std::optional<uint64_t> limit) {
  return top_n(plan, {}, sort_keys_of(*plan->schema, order), offset, limit);
}

// One row with the columns up to RecordColumn::kValue.
Result<PlanPtr> recomputed_row(const PlanPtr& matches, const SelectedRow& row, const std::set<size_t>& columns) {
  WEIR_TRY(std::vector<ExpressionPtr> equal, equal_cells(*matches, row, columns, true));
  WEIR_TRY(const ExpressionPtr text, columnar::make_cast(column_of(*matches->schema, *columns.begin()), {TypeKind::kText}));
  WEIR_TRY(const columnar::Aggregate count, columnar::make_aggregate("count", nullptr, false, nullptr));
  WEIR_TRY(const columnar::Aggregate any, columnar::make_aggregate("bool_or", all_of(std::move(equal)), false, nullptr));
  WEIR_TRY(const columnar::Aggregate value, columnar::make_aggregate("max", text, false, nullptr));
  return grouped(matches, {}, {count, any, value}, {"?matches?", "?equal?", "?value?"});
}

// The columns from RecordColumn::kRecord on.
PlanPtr records_on_path(const RecordPath& path, const std::vector<ExpressionPtr>& conditions) {
  using enum streams::HiddenColumn;
  const std::vector<columnar::Field>& fields = path.source->schema->fields;
  const size_t declared = fields.size() - streams::kHiddenColumns;
  std::vector<ExpressionPtr> columns;
  std::vector<std::string> names;
  const auto add = [&](size_t i) {
    columns.push_back(column_of(*path.plan->schema, path.plan->schema->fields.size() - fields.size() + i));
    names.push_back(fields[i].name);
  };
  for (const auto hidden : {kPartition, kOffset, kTimestamp, kKey}) add(declared + static_cast<size_t>(hidden));
  for (size_t i = 0; i < declared; ++i) add(i);
  return mapped(filtered(path.plan, conditions), std::move(columns), std::move(names));
}

// All `paths` have the same source. One query computes the records and `summary`, so that both see the same offsets.
Result<SelectRows> record_query_of(const std::vector<RecordPath>& paths, const std::vector<ExpressionPtr>& conditions,
                                   PlanPtr summary, uint64_t limit) {
  std::vector<PlanPtr> inputs;
  for (const RecordPath& path : paths) inputs.push_back(records_on_path(path, conditions));
  const PlanPtr uses = inputs.size() == 1 ? inputs.front() : union_all(inputs);
  PlanPtr records = uses;
  if (paths.size() > 1 || paths.front().may_repeat)
    records = grouped(uses, columns_of(*uses->schema), {}, names_of_fields(*uses->schema));
  WEIR_TRY(const columnar::Aggregate count, columnar::make_aggregate("count", nullptr, false, nullptr));
  std::vector<SelectRows::Order> order = {{2, {true, false}}, {0, {}}, {1, {true, false}}};
  for (const PlanPtr& part : {grouped(uses, {}, {count}, {"?uses?"}), grouped(records, {}, {count}, {"?total?"}),
                              first_rows_by(records, order, 0, limit)})
    summary = joined(summary, part, {}, true, false);
  for (SelectRows::Order& by : order) by.column += static_cast<size_t>(RecordColumn::kRecord);
  return SelectRows{.plan = summary, .names = names_of_fields(*summary->schema), .order = std::move(order), .is_ordered = true};
}

}  // namespace

Result<RecordQueries> plan_record_queries(const PreparedPanel& panel, const SelectedRow& row, const Catalog& catalog) {
  const auto& select = std::get<SelectRows>(panel.statement.what);
  const size_t count = select.names.size();
  if (row.cells.size() != count || row.column.value_or(0) >= count)
    return fail(ErrorCode::kInvalidArgument, fmt::format("the row or column does not fit the panel's {} columns", count));
  SourceText text("", nullptr, select.now, catalog.user());
  PlanningBudget budget(0);
  budget.begin_statement(0);
  text.set_budget(&budget);
  WEIR_TRY(PlanPtr plan, with_expanded_views(panel.logical_plan, catalog));
  WEIR_CHECK(check_plan(text, {}, *plan));

  const bool has_key = panel.key && std::ranges::all_of(*panel.key, [&](size_t i) { return i < count; });
  TracedColumns columns;
  for (size_t i = 0; i < count; ++i) {
    if (row.column.value_or(i) == i) columns.explained.insert(i);
    if (row.compares_all_cells || (has_key ? std::ranges::count(*panel.key, i) > 0 : !is_computed_over_rows(*plan, {i})))
      columns.computed.insert(i);
  }
  // A key finds its row even after it has left the first rows.
  if (!has_key && !row.compares_all_cells && !select.order.empty() && (select.limit <= kDashboardRowsMax || select.offset > 0))
    plan = first_rows_by(plan, select.order, select.offset, select.limit);
  WEIR_TRY(const std::vector<ExpressionPtr> conditions, equal_cells(*plan, row, columns.computed, false));
  WEIR_TRY(const PlanPtr summary, recomputed_row(filtered(plan, conditions), row, columns.explained));

  RecordQueries queries;
  WEIR_TRY(std::vector<RecordPath> paths, record_paths(plan, columns, queries.notes));
  if (paths.empty()) return fail(SqlState::kFeatureNotSupported, "the value is not computed from a topic");
  while (!paths.empty()) {
    const std::string name = paths.front().source->name;
    const auto has_source = [&](const RecordPath& path) { return path.source->name == name; };
    std::vector<RecordPath> own;
    std::ranges::copy_if(paths, std::back_inserter(own), has_source);
    std::erase_if(paths, has_source);
    WEIR_TRY(SelectRows query, record_query_of(own, conditions, summary, row.limit));
    WEIR_CHECK(check_plan(text, {}, *query.plan));
    if (plan_depth(*query.plan) > kPlanDepthMax)
      return fail(SqlState::kStatementTooComplex, fmt::format("the plan is more than {} steps deep", kPlanDepthMax));
    // The plan is not simplified: without its unused columns, a ranking would order ties differently from the view.
    WEIR_TRY(query.plan, physical_plan(query.plan, {.text = text, .at = {}, .catalog = catalog, .is_ad_hoc = true}));
    query.now = select.now;
    queries.sources.emplace_back(parse_leaf_name(name).relation);
    queries.statements.push_back({"SELECT", std::move(query), false, panel.statement.reads});
  }
  return queries;
}

}  // namespace weir::sql
