// TRY_CAST.
#include <fmt/core.h>

#include "weir/columnar/expression/compound.h"
#include "weir/columnar/expression/expression_form.h"
#include "weir/columnar/expression/special_form.h"
#include "weir/columnar/value_limit.h"

namespace weir::columnar {
namespace {

class TryCast final : public Compound {
 public:
  // `cast` converts column 0.
  TryCast(ExpressionPtr value, ExpressionPtr cast) : Compound(cast->type(), {std::move(value)}, true), cast_(std::move(cast)) {}

  ColumnPtr evaluate(const Batch& batch, Selection selected, RowErrors& errors) const override {
    HeldValues held;
    const ColumnPtr values = held.hold(arguments()[0]->evaluate(batch, selected, errors));
    RowErrors failures;
    ColumnPtr result =
        cast_->evaluate({.schema = nullptr, .columns = {values}, .weights = {}, .rows = batch.rows}, selected, failures);
    // Limits depend on the configuration, and say nothing about the value.
    for (RowError& failure : failures) {
      if (failure.state == SqlState::kOutOfMemory || failure.state == SqlState::kProgramLimitExceeded)
        errors.push_back(std::move(failure));
    }
    return result;
  }
  std::string_view function() const override { return "try_cast"; }
  ExpressionForm form() const override { return {TryCastForm{cast_}}; }
  std::string text() const override {
    const Expression& value = *arguments()[0];
    return fmt::format("try({})", cast_->substitute({make_column(0, value.type(), value.text())})->text());
  }
  ExpressionPtr substitute(const std::vector<ExpressionPtr>& by) const override {
    return std::make_shared<TryCast>(substitute_arguments(by)[0], cast_);
  }

 private:
  ExpressionPtr cast_;
};

}  // namespace

Result<ExpressionPtr> make_try_cast(ExpressionPtr value, Type type) {
  WEIR_TRY(value, with_known_type(std::move(value)));
  WEIR_TRY(ExpressionPtr cast, make_cast(make_column(0, value->type(), "value"), type));
  if (!cast->can_fail()) return make_cast(std::move(value), type);
  ExpressionPtr result = std::make_shared<TryCast>(value, std::move(cast));
  if (value->literal() == nullptr) return result;
  WEIR_TRY(std::optional<Value> known, folded_value(*result));
  return known ? make_literal(std::move(*known)) : result;
}

ExpressionPtr restore(const TryCastForm& form, const Type& /*type*/, Operands operands) {
  if (operands.size() != 1 || form.cast == nullptr) return nullptr;
  return std::make_shared<TryCast>(std::move(operands[0]), form.cast);
}

}  // namespace weir::columnar
