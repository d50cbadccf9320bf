// Rows for which a condition is true, as other columns. Keeps nothing: a row that goes takes the way of the row that came.
#pragma once

#include "weir/streams/operator.h"
#include "weir/streams/plan.h"

namespace weir::streams {

class Map final : public Operator {
 public:
  // A node of kind kMap.
  explicit Map(const PlanNode& plan);
  Step change(size_t input, const Batch& delta, Output& out) override;

 private:
  SchemaPtr schema_;
  ExpressionPtr condition_;
  std::vector<ExpressionPtr> columns_;
  std::vector<uint32_t> selected_;
};

// The rows among `from` (null: all of the batch) for which the boolean `condition` is true.
void select_true(const columnar::Column& condition, columnar::Selection from, std::vector<uint32_t>& rows);
// Rows that could not be computed become faults of their weight, one each, and go from `rows`.
void drop_failed_rows(columnar::RowErrors errors, const Batch& batch, std::vector<uint32_t>& rows, Output& out);

}  // namespace weir::streams
