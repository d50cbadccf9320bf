// The parts of compare_plans(), and what they share. Pure.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "weir/streams/takeover/step_values.h"

namespace weir::streams {

struct Comparison {
  bool has_unread_columns = false;  // see PlanEdit
  Symbols symbols = {};
  Takeover takeover = {};
};

// compare_rows.cc: how rows that are stored whole get their new form.
Result<RowConversion> compare_stored_rows(const ComparedRows& rows, const OldAndNew<SchemaPtr>& schemas, Comparison& comparison);
// For the input of a step that cannot remove rows from its state: both plans must pass the same rows, or differ from now on.
Result<void> compare_conditions(const ComparedRows& rows, Comparison& comparison);

// compare_top_n.cc: the mapping of the stored input rows; nullopt if there is none that keeps their order.
std::optional<RowMapping> compare_top_n_rows(const OldAndNew<PlanPtr>& steps, const ComparedRows& input);

// For each column of a step, the ways in which named columns above it use it. An aggregate whose argument changes continues the
// one that was used in the same way.
using ColumnUses = std::vector<std::set<std::string>>;

// compare_groups.cc: sets StepTakeover::group, and returns the result of the groups.
Result<ComparedRows> compare_groups(const OldAndNew<PlanPtr>& groups, ComparedRows input, const OldAndNew<ColumnUses>& uses,
                                    StepTakeover& step, Comparison& comparison);

}  // namespace weir::streams
