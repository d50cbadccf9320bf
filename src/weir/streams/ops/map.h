// The filter and projection operator. It is stateless: a retraction is processed exactly like its insertion.
#pragma once

#include "weir/streams/operator.h"
#include "weir/streams/plan.h"

namespace weir::streams {

class Map final : public Operator {
 public:
  // `plan` is of kind kMap.
  explicit Map(const PlanNode& plan);
  Step change(size_t input, const Batch& delta, Output& out) override;

 private:
  SchemaPtr schema_;
  ExpressionPtr condition_;
  std::vector<ExpressionPtr> columns_;
  std::vector<uint32_t> selected_;
};

// Selects the rows among `from` (null: the whole batch) for which the boolean `condition` is true.
void select_true(const columnar::Column& condition, columnar::Selection from, std::vector<uint32_t>& rows);
// Removes the rows that could not be computed from `rows`, and reports one fault with the row's weight for each.
void drop_failed_rows(columnar::RowErrors errors, const Batch& batch, std::vector<uint32_t>& rows, Output& out);
// Evaluates `expressions`, and sets `rows` to the rows of `delta` for which all of them could be computed.
std::vector<columnar::ColumnPtr> evaluate_columns(std::span<const ExpressionPtr> expressions, const Batch& delta,
                                                  std::vector<uint32_t>& rows, Output& out);

}  // namespace weir::streams
