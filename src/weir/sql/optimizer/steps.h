// Builders of plan steps. `filtered` pushes conditions down as far as possible, and `simplified` prunes unused columns. No I/O.
//
// Invariants:
// - The column names in a plan's schema are unique.
// - Optimization never causes an expression to be computed twice, and never moves a condition that can fail before one that may
//   guard it.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/assert.h"
#include "weir/streams/plan.h"

namespace weir::sql {

using columnar::ExpressionPtr;
using streams::PlanNode;
using streams::PlanPtr;

// The maximum depth of a plan, which is walked recursively. A materialized view is a leaf, so it resets the depth.
inline constexpr size_t kPlanDepthMax = 200;
size_t plan_depth(const PlanNode& plan);

// all_of() combines conditions with AND. It accepts at most kConditionsMax conditions, each with a depth of less than
// columnar::kExpressionDepthMax.
inline constexpr size_t kConditionsMax = 5000;
ExpressionPtr all_of(std::vector<ExpressionPtr> conditions);

bool is_true_literal(const columnar::Expression& condition);
// The value of an expression or an aggregate that is built from parts which are known to be valid.
template <typename T>
T must_succeed(Result<T> result) {
  WEIR_ASSERT(result.has_value(), result.error().message());
  return std::move(*result);
}
// A call whose arguments are known to be valid.
ExpressionPtr checked_call(std::string_view function, std::vector<ExpressionPtr> arguments);
// Null unless `expression` is a literal whose datum is a T.
template <typename T>
const T* literal_datum(const columnar::Expression& expression) {
  return expression.literal() == nullptr ? nullptr : std::get_if<T>(&expression.literal()->datum);
}
// Whether equal values of this type have one representation, unlike 1.0 and 1.00.
bool has_canonical_form(columnar::TypeKind kind);

// Whether `plan` or a step below it `matches`.
template <typename Predicate>
bool has_step_where(const PlanNode& plan, const Predicate& matches) {
  return matches(plan) || std::ranges::any_of(plan.inputs, [&](const PlanPtr& input) { return has_step_where(*input, matches); });
}

// A step whose other members the caller sets.
std::shared_ptr<PlanNode> new_step(PlanNode::Kind kind, columnar::SchemaPtr schema, std::vector<PlanPtr> inputs);
PlanPtr leaf(PlanNode::Kind kind, std::string name, columnar::SchemaPtr schema);
// The rows of `input` for which all `conditions` are true.
PlanPtr filtered(const PlanPtr& input, const std::vector<ExpressionPtr>& conditions);
PlanPtr mapped(PlanPtr input, std::vector<ExpressionPtr> columns, std::vector<std::string> names);
// Appends `columns` to those of `input`. Their names are made unique.
PlanPtr extended(const PlanPtr& input, const std::vector<ExpressionPtr>& columns, const std::vector<std::string>& names);
// Appends window_start and window_end to `input`. `slide_us` is the interval between window starts; 0 for tumbling windows.
PlanPtr windowed(PlanPtr input, size_t time_column, int64_t window_us, int64_t slide_us = 0);
// A copy of the kWindow step `window` over another input.
PlanPtr windowed_like(const PlanNode& window, PlanPtr input, size_t time_column);
// The rows of `input` for which `valid_from` <= now() < `valid_until`. One of the bounds may be null.
PlanPtr time_filtered(const PlanPtr& input, ExpressionPtr valid_from, ExpressionPtr valid_until);
// A join. Its columns are those of `left`, then those of `right`.
PlanPtr joined(const PlanPtr& left, const PlanPtr& right, std::vector<streams::JoinKey> keys, bool keeps_left, bool keeps_right);
// Whether `step` is an inner join whose inputs can be exchanged.
bool is_plain_inner_join(const PlanNode& step);
// The inputs have the same column types. The column names are those of the first.
PlanPtr union_all(std::vector<PlanPtr> inputs);
// One row per element of `arrays`, appended to the columns of `input`. With `has_ordinal`, a last column numbers the elements.
PlanPtr unnested(PlanPtr input, std::vector<ExpressionPtr> arrays, std::vector<std::string> names, bool has_ordinal,
                 bool keeps_empty);
// Appends window functions to the columns of `input`.
PlanPtr ranked(PlanPtr input, std::vector<ExpressionPtr> partition, std::vector<columnar::SortKey> order,
               std::vector<streams::RankFunction> functions, std::vector<std::string> names);
// Keeps at most `first` rows of each partition, after skipping `skipped` rows.
PlanPtr top_n(PlanPtr input, std::vector<ExpressionPtr> partition, std::vector<columnar::SortKey> order, uint64_t skipped,
              std::optional<uint64_t> first);
// `names` has the names of the keys, then those of the aggregates.
PlanPtr grouped(PlanPtr input, std::vector<ExpressionPtr> keys, std::vector<columnar::Aggregate> aggregates,
                std::vector<std::string> names);

// An equivalent plan with fewer steps and columns.
PlanPtr simplified(const PlanPtr& plan);

}  // namespace weir::sql
