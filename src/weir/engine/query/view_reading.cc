#include "weir/engine/query/view_reading.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "weir/sql/planner/columns.h"
#include "weir/sql/planner/view_lookup.h"
#include "weir/streams/state/spill.h"

namespace weir::engine {
namespace {

using streams::PlanNode;

// Pushes down ORDER BY, when every row of the view is a row of the result.
bool find_order(const sql::SelectRows& statement, streams::ReadRequest& request) {
  const PlanNode& plan = *statement.plan;
  for (const sql::SelectRows::Order& by : statement.order) {
    const std::optional<size_t> column = plan.inputs.empty() ? by.column : sql::as_column(*plan.columns[by.column]);
    if (!column || by.order.is_descending != by.order.has_nulls_first) return false;
    request.order.push_back({*column, by.order.is_descending});
  }
  return true;
}

}  // namespace

streams::ReadRequest make_read_request(const sql::SelectRows& statement, std::string_view view) {
  constexpr uint64_t kAll = std::numeric_limits<size_t>::max();
  const PlanNode& plan = *statement.plan;
  sql::ViewLookup lookup = sql::view_lookup_of(plan, view);
  const bool is_direct = plan.inputs.empty() || lookup.reader == &plan;
  streams::ReadRequest request{.equals = std::move(lookup.equals), .order = {}, .limit = kAll};
  // Without ORDER BY, the rows of a view are returned in key order; for other steps the order does not matter.
  request.accepts_any_order = !is_direct || statement.is_ordered;
  if (!is_direct || !lookup.is_whole_condition || !statement.limit) return request;
  if (!find_order(statement, request)) {
    request.order.clear();
    return request;
  }
  request.limit = std::min(kAll - statement.offset, *statement.limit) + statement.offset;
  return request;
}

Result<void> read_view(QueryControl& control, FunctionRef<void()> read) {
  const streams::SpillReadScope scope([&control] { return control.may_block(); });
  Result<void> done = control.step([&] { return streams::catch_spill_failure(read); });
  WEIR_CHECK(control.check());  // the reason why a read was interrupted
  return done;
}

}  // namespace weir::engine
