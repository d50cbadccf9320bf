// The offset of a RANGE frame over timestamps, under the planner rule handles_edge_cases: a bound that overflows remains finite,
// so the frame excludes the infinite values. With a plain literal, the bound lies beyond them.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "weir/columnar/expression/expression_form.h"

namespace weir::columnar {

class FiniteOffset final : public Expression {
 public:
  explicit FiniteOffset(ExpressionPtr literal) : Expression(literal->type()), literal_(std::move(literal)) {}

  const Value* literal() const override { return literal_->literal(); }
  bool can_fail() const override { return false; }
  ColumnPtr evaluate(const Batch& batch, Selection selected, RowErrors& errors) const override {
    return literal_->evaluate(batch, selected, errors);
  }
  ExpressionForm form() const override { return {FiniteOffsetForm{literal_}}; }
  std::string text() const override { return literal_->text(); }
  void collect_columns(std::vector<size_t>&) const override {}
  ExpressionPtr substitute(const std::vector<ExpressionPtr>&) const override { return std::make_shared<FiniteOffset>(literal_); }

 private:
  ExpressionPtr literal_;
};

}  // namespace weir::columnar
