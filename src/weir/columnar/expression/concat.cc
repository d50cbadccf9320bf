// concat and concat_ws. They skip NULLs, and write a boolean as t or f, whereas || writes true or false.
#include <fmt/core.h>

#include "weir/base/work_scope.h"
#include "weir/columnar/expression/compound.h"
#include "weir/columnar/expression/expression_form.h"
#include "weir/columnar/expression/expression_text.h"
#include "weir/columnar/expression/special_form.h"
#include "weir/columnar/functions/each.h"

namespace weir::columnar {
namespace {

// Arguments: the separator, then the strings. A NULL separator makes the result NULL.
class Concat final : public Compound {
 public:
  explicit Concat(std::vector<ExpressionPtr> arguments) : Compound({TypeKind::kText}, std::move(arguments), true) {}

  ColumnPtr evaluate(const Batch& batch, Selection selected, RowErrors& errors) const override {
    HeldValues held;
    std::vector<ColumnPtr> columns;
    std::vector<Operand> texts;
    for (const ExpressionPtr& argument : arguments()) {
      const bool is_constant = argument->literal() != nullptr;
      columns.push_back(is_constant ? literal_row(*argument) : held.hold(argument->evaluate(batch, selected, errors)));
      texts.emplace_back(columns.back().get(), is_constant);
    }
    constexpr uint64_t kArgumentUnits = 10;
    if (!charge_work(batch.rows * texts.size() * kArgumentUnits)) return null_column(type(), batch.rows);
    auto result = std::make_shared<Column>(Column{.type = type(), .rows = batch.rows});
    Frame frame{texts, *result, selected, errors};
    for (uint32_t row = 0; row < batch.rows; ++row) {
      if (texts.front().is_null(row)) frame.set_null(row);
    }
    write_varlen_results(frame, [&](uint32_t row, std::string& out) {
      const auto separator = texts.front().get<std::string_view>(row);
      size_t bytes = 0;
      for (size_t i = 1; i < texts.size(); ++i) {
        if (!texts[i].is_null(row)) bytes += separator.size() + texts[i].get<std::string_view>(row).size();
      }
      if (bytes == 0 || !Row(frame, row).check_result_size(bytes - separator.size())) return;
      bool is_first = true;
      for (size_t i = 1; i < texts.size(); ++i) {
        if (texts[i].is_null(row)) continue;
        if (!is_first) out += separator;
        out += texts[i].get<std::string_view>(row);
        is_first = false;
      }
    });
    return charge_work(result->heap.size()) ? result : null_column(type(), batch.rows);
  }
  std::string_view function() const override { return "concat_ws"; }
  ExpressionForm form() const override { return {ConcatForm{}}; }
  std::string text() const override { return call_text("concat_ws", arguments()); }
  ExpressionPtr substitute(const std::vector<ExpressionPtr>& by) const override {
    return std::make_shared<Concat>(substitute_arguments(by));
  }
};

// Converts to text like `text_of`, which differs from CAST for booleans.
Result<ExpressionPtr> as_output(ExpressionPtr value) {
  if (value->type().kind != TypeKind::kBoolean) return make_cast(std::move(value), {TypeKind::kText});
  const auto letter = [](const char* text) { return make_literal({{TypeKind::kText}, std::string(text)}); };
  WEIR_TRY(ExpressionPtr is_false, make_call("not", {value}));
  return make_case({{value, letter("t")}, {std::move(is_false), letter("f")}}, nullptr);
}

}  // namespace

Result<ExpressionPtr> make_concat(std::string_view name, std::vector<ExpressionPtr> arguments) {
  std::vector<ExpressionPtr> texts;
  if (name == "concat") {
    texts.push_back(make_literal({{TypeKind::kText}, std::string()}));
  } else if (arguments.front()->type().kind != TypeKind::kText && arguments.front()->type().kind != TypeKind::kUnknown) {
    return fail(SqlState::kUndefinedFunction,
                fmt::format("the separator of concat_ws must be type text, not type {}", name_of(arguments.front()->type())));
  }
  for (ExpressionPtr& argument : arguments) {
    WEIR_TRY(ExpressionPtr text, as_output(std::move(argument)));
    texts.push_back(std::move(text));
  }
  return std::make_shared<Concat>(std::move(texts));
}

ExpressionPtr restore(const ConcatForm& /*form*/, const Type& /*type*/, Operands operands) {
  if (operands.empty() || !have_kind(operands, TypeKind::kText)) return nullptr;
  return std::make_shared<Concat>(std::move(operands));
}

}  // namespace weir::columnar
