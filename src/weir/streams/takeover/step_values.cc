#include "weir/streams/takeover/step_values.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/columnar/expression/conjuncts.h"
#include "weir/columnar/expression/expression_text.h"
#include "weir/columnar/functions/function.h"

namespace weir::streams {
namespace {

// Substitution multiplies the sizes of expressions, and adds their depths.
constexpr uint64_t kComparedNodesMax = 100'000;
constexpr uint32_t kComparedDepthMax = columnar::kExpressionDepthMax / 4;

std::vector<size_t> symbols_in(const columnar::Expression& value) {
  std::vector<size_t> symbols;
  value.collect_columns(symbols);
  return symbols;
}

// Ignores the width of integers where it affects only overflow. A wider column adds and removes casts of the other operands.
std::string text_without_widths(const columnar::Expression& value) {
  constexpr std::string_view kOperators[] = {"+",  "-", "*",  "/",   "%",  "=",   "<>",           "<",
                                             "<=", ">", ">=", "and", "or", "not", columnar::kCast};
  if (value.literal() != nullptr && is_integer(value.type().kind)) return literal_text_without_cast(*value.literal());
  if (std::ranges::count(kOperators, value.function()) == 0) return value.text();
  const bool is_cast = value.function() == columnar::kCast;
  if (is_cast && is_wider_integer(value.operands()[0]->type(), value.type())) return text_without_widths(*value.operands()[0]);
  // Other calls may depend on a time zone or a planner version, which only their own text has.
  const auto is_plain = [](const ExpressionPtr& one) {
    return is_number(one->type().kind) || one->type().kind == columnar::TypeKind::kBoolean;
  };
  if (!std::ranges::all_of(value.operands(), is_plain)) return value.text();
  std::string text = fmt::format("{}{}(", value.function(), is_cast ? name_of(value.type()) : "");
  for (const ExpressionPtr& operand : value.operands()) text += text_without_widths(*operand) + ",";
  return text + ")";
}

Result<ExpressionPtr> bounded_value_over(const ExpressionPtr& expression, const Expressions& columns) {
  if (expression->depth() <= kComparedDepthMax) {
    ExpressionPtr value = expression->substitute(columns);
    if (value->size() <= kComparedNodesMax && value->depth() <= kComparedDepthMax) return value;
  }
  return cannot_continue("its expressions are too large to compare");
}

// Null unless each symbol of `value` is stored as it is.
ExpressionPtr from_stored_symbols(const ExpressionPtr& value, const Expressions& stored, const columnar::Schema& schema) {
  Expressions by;
  for (const size_t symbol : symbols_in(*value)) {
    const auto found = std::ranges::find_if(
        stored, [&](const ExpressionPtr& one) { return one->depth() == 1 && symbols_in(*one) == std::vector{symbol}; });
    if (found == stored.end()) return nullptr;
    by.resize(std::max(by.size(), symbol + 1));
    by[symbol] = stored_column(schema, static_cast<size_t>(found - stored.begin()));
  }
  // A symbol may be wider than its column.
  for (std::vector<const columnar::Expression*> open{value.get()}; !open.empty();) {
    const columnar::Expression& part = *open.back();
    open.pop_back();
    for (const ExpressionPtr& operand : part.operands()) open.push_back(operand.get());
    if (!part.operands().empty()) continue;
    for (const size_t symbol : symbols_in(part)) {
      if (part.depth() != 1) return nullptr;
      if (by[symbol]->type() != part.type()) by[symbol] = columnar::make_cast(by[symbol], part.type()).value_or(nullptr);
      if (by[symbol] == nullptr) return nullptr;
    }
  }
  return value->substitute(by);
}

// For a call whose operands are stored results, as (a * b) + 1 where only a * b is stored.
ExpressionPtr from_stored_operands(const ExpressionPtr& value, const Expressions& stored, const columnar::Schema& schema) {
  if (value->function().empty()) return nullptr;
  Expressions operands;
  for (const ExpressionPtr& operand : value->operands()) {
    operands.push_back(operand->literal() != nullptr ? operand : computed_from(operand, stored, schema));
    if (operands.back() == nullptr) return nullptr;
  }
  const Result<ExpressionPtr> call = value->function() == columnar::kCast ? columnar::make_cast(operands.front(), value->type())
                                                                          : columnar::make_call(value->function(), operands);
  return call && is_same_value((*call)->substitute(stored), value) ? *call : nullptr;
}

}  // namespace

ExpressionPtr Symbols::add(const columnar::Type& type, SymbolKind kind) {
  kinds_.push_back(kind);
  return columnar::make_column(kinds_.size() - 1, type, fmt::format("#{}", kinds_.size() - 1));
}

Expressions Symbols::add(std::span<const columnar::Field> fields) {
  Expressions symbols;
  for (const columnar::Field& field : fields) symbols.push_back(add(field.type));
  return symbols;
}

bool Symbols::reads(const columnar::Expression& value, SymbolKind kind) const {
  return std::ranges::any_of(symbols_in(value), [&](size_t symbol) { return kinds_[symbol] == kind; });
}

ExpressionPtr widened_symbol(const columnar::Expression& symbol, const columnar::Type& type) {
  return columnar::make_column(symbols_in(symbol).front(), type, symbol.text());
}

bool is_wider_integer(const columnar::Type& old, const columnar::Type& next) {
  return is_integer(old.kind) && is_integer(next.kind) && old.kind < next.kind;
}

std::string value_text(const ExpressionPtr& value) {
  return value == nullptr ? "" : fmt::format("{}::{}", value->text(), name_of(value->type()));
}

bool is_same_value(const ExpressionPtr& old, const ExpressionPtr& next) {
  return old == nullptr || next == nullptr ? old == next : old->type() == next->type() && old->text() == next->text();
}

bool is_same_or_wider(const ExpressionPtr& old, const ExpressionPtr& next) {
  if (old == nullptr || next == nullptr) return old == next;
  return (old->type() == next->type() || is_wider_integer(old->type(), next->type())) &&
         text_without_widths(*old) == text_without_widths(*next);
}

ExpressionPtr value_over(const ExpressionPtr& expression, const Expressions& columns) {
  return expression == nullptr ? nullptr : expression->substitute(columns);
}

Expressions values_not_in(const Expressions& values, const Expressions& others) {
  std::vector<std::string> texts;
  for (const ExpressionPtr& other : others) texts.push_back(text_without_widths(*other));
  std::ranges::sort(texts);
  Expressions rest = values;
  std::erase_if(rest, [&](const ExpressionPtr& value) { return std::ranges::binary_search(texts, text_without_widths(*value)); });
  return rest;
}

ExpressionPtr computed_from(const ExpressionPtr& value, const Expressions& stored, const columnar::Schema& schema) {
  if (value->literal() != nullptr) return value;
  for (size_t i = 0; i < stored.size(); ++i) {
    if (is_same_value(stored[i], value)) return stored_column(schema, i);
    if (is_same_or_wider(stored[i], value)) return columnar::make_cast(stored_column(schema, i), value->type()).value_or(nullptr);
  }
  // A stored result comes first, because it may date from an earlier definition.
  const ExpressionPtr call = from_stored_operands(value, stored, schema);
  return call != nullptr ? call : from_stored_symbols(value, stored, schema);
}

Result<void> apply_map(const PlanNode& map, StepValues& values) {
  const Expressions input = std::exchange(values.columns, {});
  const auto add = [&](const ExpressionPtr& expression, Expressions& list) -> Result<void> {
    WEIR_TRY(const ExpressionPtr value, bounded_value_over(expression, input));
    list.push_back(value);
    if (expression->can_fail()) values.checks.push_back(value);
    return {};
  };
  for (Expressions open = columnar::conjuncts_of(map.condition); !open.empty();) {
    const Expressions parts = columnar::conjuncts_of(open.front());
    open.erase(open.begin());
    if (parts.size() > 1)
      open.insert(open.begin(), parts.begin(), parts.end());
    else
      WEIR_CHECK(add(parts.front(), values.conditions));
  }
  for (const ExpressionPtr& column : map.columns) WEIR_CHECK(add(column, values.columns));
  return {};
}

std::unexpected<Error> cannot_continue(std::string reason) { return fail(SqlState::kFeatureNotSupported, std::move(reason)); }

}  // namespace weir::streams
