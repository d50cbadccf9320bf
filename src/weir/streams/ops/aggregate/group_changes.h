// What the operators for GROUP BY have in common: emitting the difference between two results.
#pragma once

#include <span>
#include <vector>

#include "weir/columnar/expression/expression.h"
#include "weir/streams/operator.h"
#include "weir/streams/ops/aggregate/accumulator.h"

namespace weir::streams {

// One row for each of some groups.
struct GroupResults {
  Batch rows;
  std::vector<char> is_shown;  // whether the row is part of the result
};

// Emits the rows that are shown, each with `weight`.
void emit_shown(const GroupResults& results, int64_t weight, Output& out);
// Emits the changes from `before` to `after`, which have the same groups in the same order.
void emit_difference(const GroupResults& before, const GroupResults& after, Output& out);

// Visits copies of the groups in one key range whose keys are `least` or greater, at most one batch at a time.
using VisitGroupStates = FunctionRef<void(const GroupStates& states, std::span<const std::string> rows)>;
void scan_group_states(const Table& table, size_t range, std::string_view least, VisitGroupStates visit);

}  // namespace weir::streams
