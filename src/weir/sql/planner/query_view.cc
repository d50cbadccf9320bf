// Plans the column list and the ORDER BY of a view. A view stores no order: the queries that read it sort its rows.
#include <algorithm>

#include <fmt/format.h>

#include "weir/sql/planner/columns.h"
#include "weir/sql/planner/query_planner.h"

namespace weir::sql {
namespace {

// Renames the first columns.
PlanPtr with_view_columns(const PlanPtr& plan, std::vector<std::string> names) {
  std::set<std::string> taken(names.begin(), names.end());
  while (names.size() < plan->schema->fields.size()) names.push_back(unique_name(plan->schema->fields[names.size()].name, taken));
  return mapped(plan, columns_of(*plan->schema), std::move(names));
}

Result<void> apply_column_list(const SourceText& text, const CreateViewStatement& view, Query& query) {
  const std::vector<Identifier>& list = view.column_names;
  if (list.size() > query.names.size()) {
    return text.error_at(
        list[query.names.size()].at, SqlState::kSyntaxError,
        view.is_materialized ? "too many column names were specified" : "CREATE VIEW specifies more column names than columns");
  }
  std::set<std::string_view> taken;
  for (size_t i = 0; i < query.names.size(); ++i) {
    if (i < list.size()) query.names[i] = list[i].text;
    if (taken.insert(query.names[i]).second) continue;
    return text.error_at(list[std::min(i, list.size() - 1)].at, SqlState::kDuplicateColumn,
                         fmt::format("column \"{}\" specified more than once", query.names[i]));
  }
  query.plan = with_view_columns(query.plan, query.names);
  if (query.ordered_plan != nullptr) query.ordered_plan = with_view_columns(query.ordered_plan, query.names);
  return {};
}

}  // namespace

Result<Query> QueryPlanner::plan_view(const CreateViewStatement& view) {
  if (!rules().has_view_order && !view.column_names.empty())
    return text_.error_at(view.column_names[0].at, SqlState::kFeatureNotSupported,
                          "column lists are not supported in CREATE VIEW");
  is_view_ = true;
  // EXPLAIN SELECT has no name. With an order, it is explained as an ad hoc query.
  if (rules().has_view_order && !view.name.text.empty()) view_ = &view;
  WEIR_TRY(Query planned, plan_select(view.query, QueryRole::kView));
  if (view.name.text.empty() && planned.has_view_order)
    return text_.error_at(view.query.at, SqlState::kFeatureNotSupported, "the query has the order of its view");
  // With DISTINCT ON, the order is there to choose rows, and is no reason to sort a large view for each read.
  const bool only_chooses_rows = !view.query.distinct_on.empty() && view.query.limit == nullptr;
  if (view_ == nullptr || (view.is_materialized && (planned.ordered_plan != nullptr || only_chooses_rows))) {
    planned.order.clear();
    planned.ordered_plan = nullptr;
  }
  if (!view.column_names.empty()) WEIR_CHECK(apply_column_list(text_, view, planned));
  for (PlanPtr* const plan : {&planned.plan, &planned.ordered_plan}) {
    if (*plan == nullptr) continue;
    WEIR_TRY(*plan, optimize(view.query.at, *plan));
  }
  return planned;
}

}  // namespace weir::sql
