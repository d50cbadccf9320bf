// Compares two physical plans step by step, without regard to the names and positions of columns. Pure.
//
// Errors: the message says, for the user, why the new plan cannot continue from the state of the old one.
#pragma once

#include <string>
#include <vector>

#include "weir/streams/takeover/takeover_plan.h"

namespace weir::streams {

// A source or a view that both plans read.
struct EditedInput {
  OldAndNew<std::string> names;
  ColumnOrigins origins;    // each has the same type, or is a narrower integer
  bool may_differ = false;  // it never retracts a row, and the steps above it may change from now on
};

struct PlanEdit {
  OldAndNew<PlanPtr> plans;
  std::vector<EditedInput> inputs = {};
  // The plans may include views, whose new aggregates are harmless if nothing reads them. The caller must then reject a result
  // that is recomputed.
  bool has_unread_columns = false;
};

// Sets all members but `layouts`, `copy` and `own_tables`.
Result<Takeover> compare_plans(const PlanEdit& edit);

// Whether the result of `plan` depends on the watermark.
bool uses_event_time(const PlanNode& plan);

}  // namespace weir::streams
