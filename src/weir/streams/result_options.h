// What a view or a sink does with the result of its plan, as far as a ResultBuffer needs to know.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

namespace weir::streams {

struct ResultOptions {
  std::optional<std::vector<size_t>> key = {};  // the changes of a key are released together; the default is the whole row
  size_t row_bytes = 0;                         // the memory that a released row needs, besides a copy of its values
};

}  // namespace weir::streams
