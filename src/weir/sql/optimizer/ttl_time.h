// Finds the event time of the rows of a logical plan, and adds it as a column where the plan has pruned it.
//
// The event time of a row is that of its record, the end of its window, or the earlier time of two joined rows. A temporal join
// has the time of its left row.
#pragma once

#include <memory>
#include <vector>

#include "weir/sql/optimizer/physical_plan.h"

namespace weir::sql {

struct TimedPlan {
  streams::PlanPtr plan;         // the original columns, and possibly more after them
  columnar::ExpressionPtr time;  // over `plan`
};

class EventTimes {
 public:
  explicit EventTimes(const PhysicalContext& context) : context_(context) {}

  // Errors: an input has no event time.
  Result<TimedPlan> of(const streams::PlanPtr& plan);

  // A copy of a step whose inputs have an event time. Their additional columns shift the columns of the step.
  struct TimedStep {
    std::shared_ptr<streams::PlanNode> step;
    std::vector<columnar::ExpressionPtr> columns;  // the original columns, over `step`
    std::vector<columnar::ExpressionPtr> times;    // the time of each timed input, over `step`
  };
  // `step` begins with the columns of its inputs, of which the first `inputs` get a time.
  Result<TimedStep> of_inputs(const streams::PlanNode& step, size_t inputs);

 private:
  Result<TimedPlan> of_leaf(const streams::PlanPtr& leaf) const;
  Result<TimedPlan> of_map(const streams::PlanNode& map);
  Result<TimedPlan> of_union(const streams::PlanNode& all);
  // A kMap of `input` with `columns`, which are named as in `schema`, and then `time`.
  streams::PlanPtr appended(streams::PlanPtr input, std::vector<columnar::ExpressionPtr> columns, const columnar::Schema& schema,
                            columnar::ExpressionPtr time);

  const PhysicalContext& context_;
  size_t added_columns_ = 0;
};

// `time` plus a constant.
columnar::ExpressionPtr later_by(columnar::ExpressionPtr time, int64_t shift_us);

}  // namespace weir::sql
