// Calls of random() and gen_random_uuid(). A call is a placeholder whose evaluation fails, because expressions are copied and
// evaluated repeatedly. The planner replaces each call with a column, whose values are drawn once (streams/ops/random_map.h).
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "weir/columnar/expression/expression.h"

namespace weir::columnar {

// `number` distinguishes the calls of one statement in their text. Calls with equal seeds still get different values.
ExpressionPtr make_random(uint32_t number, uint64_t seed);
ExpressionPtr make_random_uuid(uint32_t number);
// Whether `expression` contains a call.
bool is_volatile(const Expression& expression);
// Appends the calls that are not yet in `calls`.
void collect_random_calls(const ExpressionPtr& expression, std::vector<ExpressionPtr>& calls);
// Like substitute(), and replaces `calls` with the last elements of `by`.
ExpressionPtr substitute_random_calls(const Expression& expression, const std::vector<ExpressionPtr>& calls,
                                      const std::vector<ExpressionPtr>& by);
// The text of the expression without the numbers of its calls.
std::string unnumbered_text(const ExpressionPtr& expression);
// New values for a call. Those of random() are in [0, 1) and can be predicted; UUIDs come from a cryptographic generator.
ColumnPtr draw_random_values(const Expression& call, uint32_t rows);
// Evaluates an expression that may contain calls, with new values for each row.
ColumnPtr evaluate_with_random_values(const ExpressionPtr& expression, const Batch& batch, RowErrors& errors);

}  // namespace weir::columnar
