// Bounds the time and memory that planning takes, which could otherwise be exponential in the statement's length: a plan is
// optimized and executed as a tree, so a WITH query, view or subexpression that is used twice counts twice.
//
// Owner: prepare(). The binder and the planner reach it through SourceText.
//
// Invariants: the limits depend only on the statement and the catalog, so a stored statement is still within them after a
// restart.
//
// Errors: kStatementTooComplex; kCancelled (sql/planning_cancel.h).
#pragma once

#include <cstdint>
#include <span>

#include "weir/sql/parser/source_text.h"
#include "weir/streams/plan.h"

namespace weir::sql {

inline constexpr uint64_t kPlanStepsMax = 50'000;
// The limit on the total number of columns and expression nodes in all steps of a plan.
inline constexpr uint64_t kPlanNodesMax = 2'000'000;
inline constexpr uint64_t kExpressionNodesMax = 1'000'000;
// The limit on folded constants per statement. Larger constants are computed during execution.
inline constexpr size_t kFoldedBytesMax = size_t{16} << 20;
// The limit on a value that must be computed during planning, such as a value in INSERT ... VALUES.
inline constexpr size_t kConstantBytesMax = size_t{64} << 20;

// Tracks the remaining planning work, in units of about one expression node visited.
class PlanningBudget {
 public:
  explicit PlanningBudget(size_t text_bytes);
  void begin_statement(size_t statement_bytes);
  // Returns false once the budget of the statement or of the whole text is exhausted.
  bool try_consume(uint64_t work);

 private:
  int64_t text_budget_;
  int64_t statement_budget_ = 0;
};

// The checks below always pass if `text` has no budget: objects of planner version 1 were stored without limits and must still
// load.

// Must be called for each expression before it is traversed. `work` is the cost of binding the expression.
Result<void> check_expression(const SourceText& text, Span at, const columnar::Expression& expression, uint64_t work);
// Must be called before traversing a plan that may have grown through shared subplans. `conditions` are the filters that are
// about to be pushed down into the plan.
Result<void> check_plan(const SourceText& text, Span at, const streams::PlanNode& plan,
                        std::span<const columnar::ExpressionPtr> conditions = {});
// Runs simplified() (steps.h) and enforces the limits.
Result<streams::PlanPtr> simplify_within_budget(const SourceText& text, Span at, const streams::PlanPtr& plan);

}  // namespace weir::sql
