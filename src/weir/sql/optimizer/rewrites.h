// The rewrites that the planner applies as passes of their own. Each has one source file.
#pragma once

#include <vector>

#include "weir/columnar/expression/expression.h"
#include "weir/sql/optimizer/steps.h"
#include "weir/sql/parser/source_text.h"
#include "weir/streams/plan.h"

namespace weir::sql {

// --- common_conjuncts.cc ---
// Factors the conjuncts that all branches of an OR have in common out of it, so that they can be pushed down or become join keys:
// (a AND b) OR (a AND c) becomes a AND (b OR c). No I/O.

// Returns conditions whose conjunction equals that of `conditions`. A conjunct that can fail stays in its branches.
std::vector<columnar::ExpressionPtr> with_common_conjuncts(const std::vector<columnar::ExpressionPtr>& conditions);

// --- join_order.cc ---
// Reorders inner joins so that relations are joined on equalities where possible. Otherwise FROM a, b, c WHERE a.x = c.x AND b.y
// = c.y would start with the cross product of a and b. No I/O.

// Returns a plan with the same rows and columns. With `moves_filters`, a filter between two joins does not keep them from being
// reordered.
PlanPtr with_join_order(const PlanPtr& plan, bool moves_filters = false);

// Whether the inner joins and maps at the top of `plan` include a join without keys.
bool has_cross_join(const PlanNode& plan);

// --- random_steps.cc ---
// Moves the calls of random() into steps of their own (streams/ops/random_map.h), so that all other expressions are
// deterministic.
//
// Invariants: no rule changes such a step or moves anything through it. Its copies in a plan thus stay equal, and
// with_shared_steps() merges them.

// Whether an expression of this step calls random().
bool calls_random(const streams::PlanNode& step);
// Fails with 0A000 for a call that would have to be evaluated in a join, or in several steps.
Result<streams::PlanPtr> with_random_steps(const SourceText& text, Span at, const streams::PlanPtr& plan);

// --- shared_steps.cc ---
// Finds the equal subplans of a physical plan, so that each is computed and stored once.

// Returns an equivalent plan in which equal subplans are one node, marked with PlanNode::is_shared.
streams::PlanPtr with_shared_steps(const streams::PlanPtr& plan);

}  // namespace weir::sql
