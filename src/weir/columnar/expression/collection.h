// What array_agg gathers: each row's value with the place that it takes among the others, as one value.
#pragma once

#include <span>
#include <string_view>
#include <vector>

#include "weir/columnar/expression/expression.h"
#include "weir/columnar/row.h"

namespace weir::columnar {

struct SortKey {
  ExpressionPtr value;
  SortOrder order;
};

// array_agg(value ORDER BY ...): NULLs are values too. Equal places are put in the order of their values.
Result<Aggregate> make_collection(ExpressionPtr value, std::vector<SortKey> order, bool is_distinct, ExpressionPtr filter);

// An argument of such an aggregate, taken apart: bytes that sort as the rows shall come, then the value as a cell (row.h).
struct Collected {
  std::string_view sort_key;
  std::string_view cell;
};
Collected collected_from(std::string_view argument);

}  // namespace weir::columnar
