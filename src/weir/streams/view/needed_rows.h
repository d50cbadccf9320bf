// The part of a view that the readers of a copy need (row_copy.h).
#pragma once

#include <optional>
#include <vector>

#include "weir/columnar/expression/expression.h"

namespace weir::streams {

struct NeededRows {
  // A row is needed if one of these is true for it, or fails. If there is none, all rows are needed.
  std::vector<columnar::ExpressionPtr> conditions = {};
  // Ascending, with those of the key and the conditions; nullopt for all. Only for a view with a key.
  std::optional<std::vector<size_t>> columns = {};
  // A reader may have stored the other columns of the rows that it has received, and then expects them in the retractions.
  bool has_verbatim_reader = false;
};

}  // namespace weir::streams
