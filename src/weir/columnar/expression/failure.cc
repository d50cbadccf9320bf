#include "weir/columnar/expression/failure.h"

#include <charconv>
#include <utility>

#include <fmt/core.h>

#include "weir/columnar/expression/compound.h"
#include "weir/columnar/expression/expression_form.h"
#include "weir/columnar/expression/expression_text.h"

namespace weir::columnar {
namespace {

constinit thread_local bool catches_errors = false;

// Null for a row without an error.
std::vector<const RowError*> first_errors_by_row(const RowErrors& errors, uint32_t rows) {
  std::vector<const RowError*> first(rows);
  for (const RowError& error : errors) {
    if (first[error.row] == nullptr) first[error.row] = &error;
  }
  return first;
}

RowError error_of_failure(uint32_t row, std::string_view failure) {
  std::underlying_type_t<SqlState> state = 0;
  std::from_chars(failure.data(), failure.data() + failure.size(), state);
  return {row, static_cast<SqlState>(state), std::string(failure.substr(failure.find(' ') + 1))};
}

class ErrorCatcher final : public Compound {
 public:
  using Outcome = CatchForm::Outcome;

  ErrorCatcher(Outcome outcome, Type type, ExpressionPtr value) : Compound(type, {std::move(value)}, false), outcome_(outcome) {}

  ColumnPtr evaluate(const Batch& batch, Selection selected, RowErrors& /*errors*/) const override {
    RowErrors caught;
    const bool was_catching = std::exchange(catches_errors, true);
    ColumnPtr values = arguments()[0]->evaluate(batch, selected, caught);
    catches_errors = was_catching;
    if (outcome_ == Outcome::kFailure) return failure_column(caught, batch.rows);
    return with_failed_rows_replaced(std::move(values), caught,
                                     outcome_ == Outcome::kTrueOrFailed ? Value{type(), true} : Value{type(), {}});
  }
  std::string_view function() const override {
    return outcome_ == Outcome::kFailure ? kFailureOf : outcome_ == Outcome::kTrueOrFailed ? kTrueOrFailed : kValueOrNull;
  }
  ExpressionForm form() const override { return {CatchForm{outcome_}}; }
  std::string text() const override { return call_text(function(), arguments()); }
  ExpressionPtr substitute(const std::vector<ExpressionPtr>& by) const override {
    return std::make_shared<ErrorCatcher>(outcome_, type(), substitute_arguments(by)[0]);
  }

 private:
  Outcome outcome_;
};

class UnlessFailed final : public Compound {
 public:
  UnlessFailed(Type type, ExpressionPtr value, ExpressionPtr failure)
      : Compound(type, {std::move(value), std::move(failure)}, true) {}

  ColumnPtr evaluate(const Batch& batch, Selection selected, RowErrors& errors) const override {
    const ColumnPtr failures = arguments()[1]->evaluate(batch, selected, errors);
    for (uint32_t i = 0; i < (selected == nullptr ? batch.rows : selected->size()); ++i) {
      const uint32_t row = selected == nullptr ? i : (*selected)[i];
      if (!failures->is_null(row)) errors.push_back(error_of_failure(row, failures->text(row)));
    }
    return arguments()[0]->evaluate(batch, selected, errors);
  }
  std::string_view function() const override { return kUnlessFailed; }
  ExpressionForm form() const override { return {UnlessFailedForm{}}; }
  std::string text() const override { return call_text(kUnlessFailed, arguments()); }
  ExpressionPtr substitute(const std::vector<ExpressionPtr>& by) const override {
    const std::vector<ExpressionPtr> parts = substitute_arguments(by);
    return make_unless_failed(parts[0], parts[1]);
  }
};

}  // namespace

ExpressionPtr make_value_or_null(ExpressionPtr value) {
  const Type type = value->type();
  return std::make_shared<ErrorCatcher>(CatchForm::Outcome::kValueOrNull, type, std::move(value));
}

ExpressionPtr make_true_or_failed(ExpressionPtr condition) {
  return std::make_shared<ErrorCatcher>(CatchForm::Outcome::kTrueOrFailed, Type{TypeKind::kBoolean}, std::move(condition));
}

ExpressionPtr make_failure_of(ExpressionPtr value) {
  return std::make_shared<ErrorCatcher>(CatchForm::Outcome::kFailure, Type{TypeKind::kText}, std::move(value));
}

ExpressionPtr make_unless_failed(ExpressionPtr value, ExpressionPtr failure) {
  if (failure->literal() != nullptr && failure->literal()->is_null()) return value;
  const Type type = value->type();
  return std::make_shared<UnlessFailed>(type, std::move(value), std::move(failure));
}

bool is_catching_errors() { return catches_errors; }

ColumnPtr with_failed_rows_replaced(ColumnPtr values, const RowErrors& errors, const Value& replacement) {
  if (errors.empty()) return values;
  const std::vector<const RowError*> first = first_errors_by_row(errors, values->rows);
  ColumnBuilder result(values->type);
  for (uint32_t row = 0; row < values->rows; ++row)
    first[row] == nullptr ? result.add_from(*values, row) : result.add_value(replacement);
  return result.finish();
}

ColumnPtr failure_column(const RowErrors& errors, uint32_t rows) {
  const Type type{TypeKind::kText};
  ColumnBuilder result(type);
  for (const RowError* const error : first_errors_by_row(errors, rows)) {
    if (error == nullptr)
      result.add_null();
    else
      result.add_value({type, fmt::format("{} {}", std::to_underlying(error->state), error->reason)});
  }
  return result.finish();
}

ExpressionPtr restore(const CatchForm& form, const Type& type, Operands operands) {
  return operands.size() == 1 ? std::make_shared<ErrorCatcher>(form.outcome, type, std::move(operands[0])) : nullptr;
}

ExpressionPtr restore(const UnlessFailedForm& /*form*/, const Type& type, Operands operands) {
  if (operands.size() != 2) return nullptr;
  return std::make_shared<UnlessFailed>(type, std::move(operands[0]), std::move(operands[1]));
}

}  // namespace weir::columnar
