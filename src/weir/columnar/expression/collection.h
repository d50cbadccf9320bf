// The argument of array_agg: each row's value and its sort key, packed into one value.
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

// array_agg(value ORDER BY ...). NULLs are included. Rows with equal sort keys are ordered by value.
Result<Aggregate> make_collection(ExpressionPtr value, std::vector<SortKey> order, bool is_distinct, ExpressionPtr filter);

// An unpacked argument: bytes that sort in the requested order, and the value encoded as a cell (row.h).
struct CollectedItem {
  std::string_view sort_key;
  std::string_view cell;
};
CollectedItem unpack_collected(std::string_view argument);

}  // namespace weir::columnar
