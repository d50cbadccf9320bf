// Decides which rows of a key are the same before and after a change, or an edit of the alert. Performs no I/O.
#pragma once

#include <utility>
#include <vector>

#include "weir/alert/definition.h"
#include "weir/alert/firing/firing.h"

namespace weir::alert {

// Returns pairs of indexes into `before` and `after`. `after` has the columns of `definition`, which are found in `before` by
// name. Rows are the same if they agree in the row key. If that is unknown or missing, as many rows as possible are paired, the
// most similar ones first.
std::vector<std::pair<size_t, size_t>> pair_rows(const Definition& definition, const std::vector<Row>& before,
                                                 const std::vector<Row>& after);

}  // namespace weir::alert
