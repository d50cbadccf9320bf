// Binds an ad hoc query.
#include "weir/sql/binder/statement/statement_parts.h"

#include "weir/sql/optimizer/deferred_errors.h"
#include "weir/sql/optimizer/physical_plan.h"
#include "weir/sql/pg_catalog/session_context.h"
#include "weir/sql/planner/query_planner.h"

namespace weir::sql {

Result<SelectRows> select_rows_of(const StatementContext& context, const SelectStatement& statement,
                                  QueryPlanner::AdHocQuery ordered) {
  Query& query = ordered.query;
  const PhysicalContext physical{.text = context.text, .at = statement.query.at, .catalog = context.catalog, .is_ad_hoc = true};
  WEIR_TRY(PlanPtr plan, physical_plan(query.plan, physical));
  WEIR_TRY(plan, with_catalog_types(std::move(plan), query.catalog_types));
  SelectRows rows{.plan = std::move(plan), .names = std::move(query.names), .order = query.order, .now = context.text.now()};
  rows.is_ordered = !statement.query.order.empty() || query.has_view_order;
  rows.limit = ordered.limit;
  rows.offset = ordered.offset;
  return rows;
}

Result<Prepared> bind_statement(const StatementContext& context, const SelectStatement& statement) {
  QueryPlanner planner(context.text, context.catalog);
  WEIR_TRY(QueryPlanner::AdHocQuery ordered, planner.plan_ad_hoc(statement));
  if (context.catalog.session() != nullptr && context.catalog.session()->is_endpoint_call) {
    WEIR_TRY(ordered.query.plan, with_deferred_errors(context.text, statement.query.at, ordered.query.plan));
  }
  WEIR_TRY(SelectRows rows, select_rows_of(context, statement, std::move(ordered)));
  return Prepared{"SELECT", std::move(rows), false, planner.reads()};
}

}  // namespace weir::sql
