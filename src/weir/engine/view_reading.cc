#include "weir/engine/view_reading.h"

#include <algorithm>
#include <limits>
#include <vector>

#include "weir/sql/planner/columns.h"

namespace weir::engine {
namespace {

using columnar::Expression;
using columnar::ExpressionPtr;
using streams::PlanNode;

// Collects the parent step of each leaf that reads `view`.
void find_readers(const PlanNode& node, std::string_view view, std::vector<const PlanNode*>& readers) {
  for (const streams::PlanPtr& input : node.inputs) {
    if (input->inputs.empty() && input->name == view)
      readers.push_back(&node);
    else
      find_readers(*input, view, readers);
  }
}

// Extracts the conjuncts of the form column = value. Returns false if the condition has other conjuncts.
bool find_equals(const Expression& condition, streams::ReadRequest& request) {
  const auto sides = condition.operands();
  if (condition.function() == "and") {
    bool is_all = true;
    for (const ExpressionPtr& side : sides) is_all = find_equals(*side, request) && is_all;
    return is_all;
  }
  if (condition.function() != "=" || sides.size() != 2) return false;
  const size_t value = sides[0]->literal() != nullptr ? 0 : 1;
  const columnar::Value* const literal = sides[value]->literal();
  if (literal == nullptr || literal->is_null()) return false;
  const std::optional<size_t> column = sql::as_column(*sides[1 - value]);
  // Equal values have equal keys only if they have the same type.
  if (!column || literal->type.kind != sides[1 - value]->type().kind) return false;
  request.equals.emplace_back(*column, *literal);
  return true;
}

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
  streams::ReadRequest request{.equals = {}, .order = {}, .limit = kAll};
  std::vector<const PlanNode*> readers;
  find_readers(plan, view, readers);
  const bool is_view = plan.inputs.empty();
  const bool has_condition = readers.size() == 1 && readers[0]->kind == PlanNode::Kind::kMap && readers[0]->condition != nullptr;
  const bool is_whole = !has_condition || find_equals(*readers[0]->condition, request);
  const bool is_direct = is_view || (plan.kind == PlanNode::Kind::kMap && readers.size() == 1 && readers[0] == &plan);
  if (!is_direct || !is_whole || !statement.limit) return request;
  if (!find_order(statement, request)) {
    request.order.clear();
    return request;
  }
  request.limit = std::min(kAll - statement.offset, *statement.limit) + statement.offset;
  return request;
}

}  // namespace weir::engine
