// Finds the comparisons between the two inputs of a join, and derives from them how each input is ordered and when it expires.
#pragma once

#include <array>
#include <vector>

#include "weir/sql/state_options.h"
#include "weir/streams/ops/join/join_method.h"

namespace weir::sql {

// Whether `condition` cannot fail, except at the end of the range of timestamps.
bool is_safe_join_condition(const columnar::ExpressionPtr& condition);

// `operand`, which is over the columns of `join`, as an expression over `input`. Null unless it reads that input and no other.
columnar::ExpressionPtr over_join_input(const streams::PlanNode& join, size_t input, const columnar::ExpressionPtr& operand);

// Whether `conditions`, which are over the columns of `join`, reject every row in which the columns of `input` are NULL.
bool rejects_null_input(const streams::PlanNode& join, size_t input, const std::vector<columnar::ExpressionPtr>& conditions);

// Moves the conditions that cannot fail to the front. A band may then skip pairs without hiding an error.
void order_join_conditions(std::vector<columnar::ExpressionPtr>& conditions);

// How far the watermark must be past a value of `column` for that value to be late.
int64_t lateness_lag_us(const streams::WatermarkColumn& column, const StateOptions& options);

// The watermark columns of `input` that a comparison with the other input bounds, as columns of `join`. A column may repeat.
std::vector<streams::WatermarkColumn> bounded_join_columns(const streams::PlanNode& join, size_t input,
                                                           const std::array<streams::PlanProperties, 2>& inputs);

// The parameters of a hash join whose condition has been ordered. Without `options`, no state expires.
streams::HashJoinSpec plan_hash_join(const streams::PlanNode& join, std::vector<bool> output, const StateOptions* options);

}  // namespace weir::sql
