// Binds an ad hoc query.
#include "weir/sql/binder/statements.h"
#include "weir/sql/planner/query_planner.h"

namespace weir::sql {

Result<Prepared> bind_statement(const StatementContext& context, const SelectStatement& statement) {
  QueryPlanner planner(context.text, context.catalog);
  WEIR_TRY(QueryPlanner::AdHocQuery ordered, planner.plan_ad_hoc(statement));
  Query& query = ordered.query;
  SelectRows rows{.plan = std::move(query.plan), .names = std::move(query.names)};
  for (const ResultOrder& by : query.order) rows.order.push_back({by.column, by.order});
  rows.is_ordered = !statement.query.order.empty();
  rows.limit = ordered.limit;
  rows.offset = ordered.offset;
  rows.scan_range = ordered.scan_range;
  return Prepared{"SELECT", std::move(rows), false, planner.reads()};
}

}  // namespace weir::sql
