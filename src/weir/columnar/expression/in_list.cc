// IN, and the forms that are rewritten into simpler expressions: NULLIF, GREATEST and LEAST.
#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/columnar/expression/compound.h"
#include "weir/columnar/expression/expression_form.h"
#include "weir/columnar/expression/expression_text.h"
#include "weir/columnar/expression/membership.h"
#include "weir/columnar/expression/parameter.h"
#include "weir/columnar/expression/special_form.h"
#include "weir/columnar/functions/comparison.h"
#include "weir/columnar/time/session_zone.h"

namespace weir::columnar {
namespace {

// Up to this many values, one pass per value is faster than hashing each row.
constexpr size_t kLoopsMax = 8;

int compare_constants(TypeKind kind, const ColumnPtr& a, const ColumnPtr& b) {
  return compare_at(kind, Operand(a.get(), true), 0, Operand(b.get(), true), 0);
}

// Each value becomes a column once, not for every comparison: a list can have 100,000 values.
void sort_distinct(TypeKind kind, std::vector<Value>& list) {
  std::vector<std::pair<ColumnPtr, Value>> items;
  items.reserve(list.size());
  for (Value& value : list) {
    ColumnPtr column = single_row_column(value);
    items.emplace_back(std::move(column), std::move(value));
  }
  std::sort(items.begin(), items.end(),
            [&](const auto& a, const auto& b) { return compare_constants(kind, a.first, b.first) < 0; });
  list.clear();
  for (size_t i = 0; i < items.size(); ++i) {
    if (i == 0 || compare_constants(kind, items[i - 1].first, items[i].first) != 0) list.push_back(std::move(items[i].second));
  }
}

// The literals of an IN list, which its copies share.
struct InValues {
  // `sorted` has no duplicates or NULLs.
  InValues(std::vector<Value> sorted, bool with_null) : list(std::move(sorted)), has_null(with_null) {
    for (const Value& one : list) {
      size += literal_size(one);
      if (list.size() <= kLoopsMax)
        columns.push_back(single_row_column(one));
      else
        set.add(*single_row_column(one), 0);
    }
    if (has_null) set.add(*null_column(list.front().type, 1), 0);
  }

  std::vector<Value> list;
  bool has_null;
  uint64_t size = 0;
  std::vector<ColumnPtr> columns;  // of a short list
  ValueSet set;                    // of a long list
};

// Tests a value against a list of literals of the same type.
class InList final : public Compound {
 public:
  InList(ExpressionPtr value, std::shared_ptr<const InValues> values)
      : Compound({TypeKind::kBoolean}, {std::move(value)}, false), values_(std::move(values)) {
    const TypeKind kind = this->value().type().kind;
    const std::array kinds{kind, kind};
    const auto found = find_function("=", kinds);
    WEIR_ASSERT(found.has_value(), name_of(this->value().type()));
    equal_ = *found;
  }

  std::span<const Value> list() const { return values_->list; }
  ColumnPtr evaluate(const Batch& batch, Selection selected, RowErrors& errors) const override {
    const ColumnPtr column = value().evaluate(batch, selected, errors);
    if (values_->columns.empty()) return values_->set.test(*column, false);
    auto result = std::make_shared<Column>(Column{.type = type(), .rows = batch.rows});
    result->fixed.resize(batch.rows);
    compare_with_each(Operand(column.get(), false), *result);
    settle_nulls(*column, *result);
    return result;
  }
  std::string_view function() const override { return "in list"; }
  uint64_t size() const override { return Compound::size() + values_->size; }
  ExpressionForm form() const override {
    InListForm form{.has_null = values_->has_null};
    for (const Value& one : list()) form.values.push_back(one.datum);
    return {std::move(form)};
  }
  std::string text() const override {
    std::vector<std::string> texts;
    for (const Value& one : list()) texts.push_back(literal_text_without_cast(one));
    if (values_->has_null) texts.emplace_back("NULL");
    return fmt::format("({} IN ({}))", value().text(), fmt::join(texts, ", "));
  }
  ExpressionPtr substitute(const std::vector<ExpressionPtr>& by) const override {
    std::vector<ExpressionPtr> arguments = substitute_arguments(by);
    if (arguments.front()->literal() == nullptr && arguments.front()->type() == value().type())
      return std::make_shared<InList>(arguments.front(), values_);
    for (const Value& one : list()) arguments.push_back(make_literal(one));
    if (values_->has_null) arguments.push_back(make_literal({arguments.front()->type(), {}}));
    return rebuilt(make_in("in", std::move(arguments)));
  }

 private:
  const Expression& value() const { return *arguments().front(); }

  void compare_with_each(const Operand& operand, Column& result) const {
    Column one{.type = result.type, .rows = result.rows};
    RowErrors none;
    std::byte* const out = result.fixed.data();
    const uint32_t rows = result.rows;
    for (const ColumnPtr& column : values_->columns) {
      const std::array operands{operand, Operand(column.get(), true)};
      Frame frame{operands, one, nullptr, none};
      equal_->kernel(frame);
      const std::byte* const in = one.fixed.data();
      for (uint32_t row = 0; row < rows; ++row) out[row] |= in[row];
    }
  }
  // The result is NULL if the value is NULL, or if it was not found and the list contains a NULL.
  void settle_nulls(const Column& column, Column& result) const {
    if (column.valid.empty() && !values_->has_null) return;
    result.valid = column.valid;
    RowErrors none;
    Frame frame{{}, result, nullptr, none};
    for (uint32_t row = 0; row < result.rows; ++row) {
      if (column.is_null(row)) result.fixed[row] = std::byte{0};
      if (values_->has_null && result.fixed[row] == std::byte{0}) frame.set_null(row);
    }
  }

  std::shared_ptr<const InValues> values_;
  const Function* equal_;
};

Result<ExpressionPtr> make_any_equal(const std::vector<ExpressionPtr>& arguments) {
  std::vector<ExpressionPtr> tests;
  for (size_t i = 1; i < arguments.size(); ++i) {
    WEIR_TRY(ExpressionPtr test, make_call("=", {arguments.front(), arguments[i]}));
    tests.push_back(std::move(test));
  }
  return make_junction("or", std::move(tests));
}

// Stored plans have no parameters, so their text does not depend on this.
bool is_parameter_list(std::span<const ExpressionPtr> items) {
  std::vector<size_t> columns;
  for (const ExpressionPtr& item : items) item->collect_columns(columns);
  return items.size() > 1 && columns.empty() &&
         std::ranges::any_of(items, [](const ExpressionPtr& item) { return contains_parameter(*item); });
}

// x IN ($1, $2) is x = ANY (ARRAY[$1, $2]).
Result<ExpressionPtr> make_parameter_list(std::vector<ExpressionPtr> arguments, TypeKind kind) {
  ExpressionPtr value = std::move(arguments.front());
  arguments.erase(arguments.begin());
  for (ExpressionPtr& item : arguments) {
    WEIR_TRY(item, make_cast(std::move(item), {kind}, true));
  }
  WEIR_TRY(ExpressionPtr array, make_call("array", std::move(arguments)));
  return make_quantified("=", std::move(value), std::move(array), false);
}

}  // namespace

std::span<const Value> in_list_values(const Expression& in_list) { return dynamic_cast<const InList&>(in_list).list(); }

Result<ExpressionPtr> make_in(std::string_view, std::vector<ExpressionPtr> arguments) {
  const bool has_list =
      std::all_of(arguments.begin() + 1, arguments.end(), [](const auto& a) { return a->literal() != nullptr; });
  const auto type = common_type("IN", arguments);
  const bool is_searchable = type && type->kind != TypeKind::kJsonb && type->kind != TypeKind::kArray;
  if (type && type->kind != TypeKind::kArray && is_parameter_list(std::span(arguments).subspan(1)))
    return make_parameter_list(std::move(arguments), type->kind);
  if (type && type->kind == TypeKind::kFloat4) {
    // As in PostgreSQL, only a list of several constants is converted to real. The operator = decides the rest.
    const bool is_converted = has_list && arguments.size() > 2;
    for (size_t i = 1; is_converted && i < arguments.size(); ++i) {
      WEIR_TRY(arguments[i], make_cast(std::move(arguments[i]), *type, true));
    }
    if (!is_converted || arguments.front()->type().kind != TypeKind::kFloat4) return make_any_equal(arguments);
  }
  if (!has_list || !is_searchable || arguments.front()->literal() != nullptr) return make_any_equal(arguments);
  std::vector<Value> list;
  bool has_null = false;
  for (ExpressionPtr& argument : arguments) {
    WEIR_TRY(argument, make_cast(std::move(argument), {type->kind}, true));
    if (&argument == &arguments.front()) continue;
    WEIR_TRY(Value value, constant(*argument));  // the cast may fail
    if (value.is_null()) {
      has_null = true;
    } else {
      list.push_back(std::move(value));
    }
  }
  if (list.empty()) return make_literal({{TypeKind::kBoolean}, {}});
  sort_distinct(type->kind, list);
  return std::make_shared<InList>(arguments.front(), std::make_shared<const InValues>(std::move(list), has_null));
}

// NULLIF(a, b) is CASE WHEN a = b THEN NULL ELSE a END.
Result<ExpressionPtr> make_nullif(std::string_view, std::vector<ExpressionPtr> arguments) {
  const Result<Type> common = common_type("NULLIF", arguments);
  if (!common) return fail(common.error().with(SqlState::kUndefinedFunction));  // the two types have no = operator
  const Type first = arguments[0]->type();
  // The result has the type of the left operand of =.
  const Type type = common->kind == TypeKind::kFloat4 && is_number(first.kind) ? Type{TypeKind::kFloat8} : *common;
  const bool has_mixed_operator = (is_integer(first.kind) && is_integer(type.kind)) || first.kind == TypeKind::kFloat4 ||
                                  (has_date(first.kind) && handles_edge_cases());
  if (!has_mixed_operator && first.kind != type.kind) {
    WEIR_TRY(arguments[0], make_cast(std::move(arguments[0]), without_modifiers(type), true));
  }
  WEIR_TRY(ExpressionPtr equal, make_call("=", arguments));
  return make_case({{std::move(equal), make_literal({arguments[0]->type(), {}})}}, arguments[0]);
}

Result<ExpressionPtr> make_min_max(std::string_view name, std::vector<ExpressionPtr> arguments) {
  WEIR_TRY(const Type type, common_type(name == "greatest" ? "GREATEST" : "LEAST", arguments));
  ExpressionPtr best;
  for (ExpressionPtr& argument : arguments) {
    WEIR_TRY(argument, make_cast(std::move(argument), type, true));
    if (best == nullptr) {
      best = std::move(argument);
      continue;
    }
    const std::array kinds{type.kind, type.kind};
    WEIR_TRY(const Function* const function, find_function(name, kinds));
    best = apply(*function, {std::move(best), std::move(argument)}, type);
  }
  return best;
}

ExpressionPtr restore(const InListForm& form, const Type& /*type*/, Operands operands) {
  if (operands.size() != 1 || form.values.empty()) return nullptr;
  const Type of_values{operands[0]->type().kind};
  if (of_values.kind == TypeKind::kUnknown || of_values.kind == TypeKind::kJsonb || of_values.kind == TypeKind::kArray)
    return nullptr;
  std::vector<Value> list;
  for (const Datum& datum : form.values) {
    if (list.emplace_back(of_values, datum).is_null() || !is_datum_of(datum, of_values)) return nullptr;
  }
  return std::make_shared<InList>(std::move(operands[0]), std::make_shared<const InValues>(std::move(list), form.has_null));
}

}  // namespace weir::columnar
