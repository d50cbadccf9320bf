// Which rows of its source a plan looks at. The others need not wait for their turn, and are no evidence.
#pragma once

#include "weir/columnar/expression/expression.h"
#include "weir/streams/plan.h"

namespace weir::alert {

class RowFilter {
 public:
  explicit RowFilter(const streams::PlanNode& plan);
  columnar::Batch apply(const columnar::Batch& rows) const;

 private:
  columnar::ExpressionPtr condition_;  // over the source's columns; null: all rows
};

}  // namespace weir::alert
