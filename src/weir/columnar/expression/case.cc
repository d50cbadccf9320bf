// CASE and COALESCE. Each row takes the first branch that applies, and later branches are not evaluated for it.
#include <fmt/core.h>

#include "weir/columnar/expression/column_merger.h"
#include "weir/columnar/expression/compound.h"
#include "weir/columnar/expression/expression_form.h"
#include "weir/columnar/expression/expression_text.h"
#include "weir/columnar/expression/special_form.h"

namespace weir::columnar {
namespace {

// Arguments: condition, result, condition, result, ..., otherwise.
class Case final : public Compound {
 public:
  Case(Type type, std::vector<ExpressionPtr> arguments) : Compound(type, std::move(arguments), false) {}

  ColumnPtr evaluate(const Batch& batch, Selection selected, RowErrors& errors) const override {
    ColumnMerger merger(type(), batch.rows);
    std::vector<uint32_t> open;
    Selection remaining = selected;
    for (size_t i = 0; i + 1 < arguments().size() && (remaining == nullptr || !remaining->empty()); i += 2) {
      const ColumnPtr condition = arguments()[i]->evaluate(batch, remaining, errors);
      const std::vector<uint32_t> taken = rows_where_true(*condition, remaining);
      merger.assign(*arguments()[i + 1], batch, &taken, errors);
      open = rows_where_not_true(*condition, remaining);
      remaining = &open;
    }
    merger.assign(*arguments().back(), batch, remaining, errors);
    return std::make_shared<Column>(merger.finish(errors));
  }
  ExpressionForm form() const override { return {CaseForm{}}; }
  std::string_view function() const override { return "case"; }
  std::string text() const override {
    std::string text = "CASE";
    for (size_t i = 0; i + 1 < arguments().size(); i += 2) {
      text += fmt::format(" WHEN {} THEN {}", arguments()[i]->text(), arguments()[i + 1]->text());
    }
    return text + fmt::format(" ELSE {} END", arguments().back()->text());
  }
  ExpressionPtr substitute(const std::vector<ExpressionPtr>& by) const override {
    std::vector<ExpressionPtr> parts = substitute_arguments(by);
    std::vector<CaseBranch> branches;
    for (size_t i = 0; i + 1 < parts.size(); i += 2) branches.push_back({parts[i], parts[i + 1]});
    return rebuilt(make_case(std::move(branches), parts.back()));
  }
};

class Coalesce final : public Compound {
 public:
  Coalesce(Type type, std::vector<ExpressionPtr> arguments) : Compound(type, std::move(arguments), false) {}

  ColumnPtr evaluate(const Batch& batch, Selection selected, RowErrors& errors) const override {
    ColumnMerger merger(type(), batch.rows);
    std::vector<uint32_t> open;
    Selection remaining = selected;
    for (const ExpressionPtr& argument : arguments()) {
      merger.assign(*argument, batch, remaining, errors);
      // A literal can only be the last argument, and is not NULL.
      if (argument->literal() == nullptr) open = merger.null_rows(remaining);
      remaining = &open;
    }
    return std::make_shared<Column>(merger.finish(errors));
  }
  ExpressionForm form() const override { return {CoalesceForm{}}; }
  std::string_view function() const override { return "coalesce"; }
  std::string text() const override { return call_text("coalesce", arguments()); }
  ExpressionPtr substitute(const std::vector<ExpressionPtr>& by) const override {
    return rebuilt(make_coalesce("coalesce", substitute_arguments(by)));
  }
};

bool is_null_literal(const ExpressionPtr& value) { return value->literal() != nullptr && value->literal()->is_null(); }

}  // namespace

Result<ExpressionPtr> make_case(std::vector<CaseBranch> branches, ExpressionPtr otherwise) {
  if (otherwise == nullptr) otherwise = make_literal({});
  std::vector<ExpressionPtr> results{otherwise};  // PostgreSQL considers ELSE first when it resolves the type
  for (const CaseBranch& branch : branches) results.push_back(branch.result);
  WEIR_TRY(const Type type, common_type("CASE", results));
  WEIR_TRY(otherwise, make_cast(std::move(otherwise), type, true));
  for (CaseBranch& branch : branches) {  // including unreachable branches
    WEIR_TRY(branch.condition, as_condition("CASE/WHEN", std::move(branch.condition)));
    WEIR_TRY(branch.result, make_cast(std::move(branch.result), type, true));
  }
  std::vector<ExpressionPtr> arguments;
  for (CaseBranch& branch : branches) {
    if (const Value* known = branch.condition->literal()) {
      if (known->is_null() || !std::get<bool>(known->datum)) continue;
      otherwise = std::move(branch.result);
      break;
    }
    arguments.push_back(std::move(branch.condition));
    arguments.push_back(std::move(branch.result));
  }
  if (arguments.empty()) return make_cast(std::move(otherwise), type);
  arguments.push_back(std::move(otherwise));
  const auto made = std::make_shared<Case>(type, std::move(arguments));
  if (made->depth() > kExpressionDepthMax) return fail(SqlState::kStatementTooComplex, "CASE is nested too deeply");
  return made;
}

Result<ExpressionPtr> make_coalesce(std::string_view, std::vector<ExpressionPtr> arguments) {
  WEIR_TRY(const Type type, common_type("COALESCE", arguments));
  std::vector<ExpressionPtr> kept;
  for (ExpressionPtr& argument : arguments) {
    WEIR_TRY(ExpressionPtr value, make_cast(std::move(argument), type, true));
    if (is_null_literal(value)) continue;
    kept.push_back(std::move(value));
    if (kept.back()->literal() != nullptr) break;  // later arguments are unreachable
  }
  if (kept.empty()) return make_literal({type, {}});
  if (kept.size() == 1) return make_cast(std::move(kept.front()), type);
  return std::make_shared<Coalesce>(type, std::move(kept));
}

ExpressionPtr restore(const CaseForm& /*form*/, const Type& type, Operands operands) {
  if (operands.size() % 2 == 0) return nullptr;
  for (size_t i = 0; i < operands.size(); ++i) {
    const bool is_condition = i % 2 == 0 && i + 1 < operands.size();
    if (operands[i]->type().kind != (is_condition ? TypeKind::kBoolean : type.kind)) return nullptr;
  }
  return std::make_shared<Case>(type, std::move(operands));
}

ExpressionPtr restore(const CoalesceForm& /*form*/, const Type& type, Operands operands) {
  if (operands.empty() || !have_kind(operands, type.kind)) return nullptr;
  return std::make_shared<Coalesce>(type, std::move(operands));
}

}  // namespace weir::columnar
