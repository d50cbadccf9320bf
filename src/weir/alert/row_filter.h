// Drops the input rows that a plan's WHERE clause excludes, so that they are neither deferred nor used as evidence.
#pragma once

#include "weir/columnar/expression/expression.h"
#include "weir/streams/plan.h"

namespace weir::alert {

class RowFilter {
 public:
  explicit RowFilter(const streams::PlanNode& plan);
  columnar::Batch apply(const columnar::Batch& rows) const;

 private:
  columnar::ExpressionPtr condition_;  // over the source's columns; null for all rows
};

}  // namespace weir::alert
