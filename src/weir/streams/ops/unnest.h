// Emits one row per array element. Implements unnest, generate_series and jsonb_array_elements.
#pragma once

#include <optional>
#include <vector>

#include "weir/streams/operator.h"
#include "weir/streams/plan.h"

namespace weir::streams {

class Unnest final : public Operator {
 public:
  // `plan` is of kind kUnnest.
  explicit Unnest(const PlanNode& plan);
  Step change(size_t input, const Batch& delta, Output& out) override;
  size_t pending_bytes() const override;

 private:
  SchemaPtr schema_;
  std::vector<ExpressionPtr> arrays_;
  bool has_ordinal_;
  bool keeps_empty_;
  // The point at which change() resumes after kMoreOutput.
  struct Cursor {
    std::vector<columnar::ColumnPtr> arrays;
    std::vector<uint32_t> rows;
    size_t next_row = 0;
    std::vector<columnar::ColumnPtr> elements;  // the elements of row next_row
    uint32_t next_element = 0;
  };
  void add(const Batch& delta, uint32_t row, columnar::BatchBuilder& into) const;

  std::optional<Cursor> cursor_;
};

}  // namespace weir::streams
