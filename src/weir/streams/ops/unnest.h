// A row for each element of arrays: unnest, generate_series, jsonb_array_elements.
#pragma once

#include <optional>
#include <vector>

#include "weir/streams/operator.h"
#include "weir/streams/plan.h"

namespace weir::streams {

class Unnest final : public Operator {
 public:
  // A node of kind kExpand.
  explicit Unnest(const PlanNode& plan);
  Step change(size_t input, const Batch& delta, Output& out) override;
  size_t pending_bytes() const override;

 private:
  SchemaPtr schema_;
  std::vector<ExpressionPtr> arrays_;
  bool has_ordinal_;
  bool keeps_empty_;
  // A batch that had too much to say goes on here.
  struct Open {
    std::vector<columnar::ColumnPtr> arrays;
    std::vector<uint32_t> rows;
    size_t next_row = 0;
    std::vector<columnar::ColumnPtr> elements;  // of that row
    uint32_t next_element = 0;
  };
  Open begin(const Batch& delta, Output& out) const;
  void add(const Batch& delta, uint32_t row, columnar::BatchBuilder& into) const;

  std::optional<Open> open_;
};

}  // namespace weir::streams
