// A sum over all rows of a table, which recovery computes as it restores them. A scan in on_restored() would read the whole table
// from disk without yielding, if the table has spilled. Implemented in table.cc.
#pragma once

#include <cstdint>
#include <string_view>

#include "weir/base/callback.h"
#include "weir/streams/state/table.h"

namespace weir::streams {

using RowWeight = int64_t (*)(std::string_view row);

// The table must be empty. `running_total` returns the sum as the table's owner maintains it while it changes rows.
void set_row_weight(Table& table, RowWeight weight, Callback<int64_t> running_total);
// The sum of the weights of all rows. Scans the table only if it was changed other than by recovery.
int64_t total_weight(const Table& table);

}  // namespace weir::streams
