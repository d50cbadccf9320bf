// AND and OR in three-valued logic. An argument that can fail is not evaluated for rows that earlier arguments have decided.
#include <array>
#include <cstring>

#include <fmt/core.h>

#include "weir/columnar/expression/column_merger.h"
#include "weir/columnar/expression/compound.h"
#include "weir/columnar/expression/expression_form.h"
#include "weir/columnar/expression/expression_text.h"
#include "weir/columnar/expression/failure.h"
#include "weir/columnar/expression/special_form.h"

namespace weir::columnar {
namespace {

// A bitmap of the 64 rows starting at 64 * word, in which a bit is set if the row is true.
uint64_t true_bits(const Column& column, size_t word) {
  std::array<std::byte, 64> values{};
  std::memcpy(values.data(), column.fixed.data() + word * 64, std::min<size_t>(64, column.rows - word * 64));
  uint64_t bits = 0;
  for (size_t i = 0; i < 8; ++i) {
    uint64_t eight;
    std::memcpy(&eight, values.data() + i * 8, 8);
    bits |= ((eight * 0x0102040810204080U) >> 56) << (i * 8);  // gathers the lowest bit of each byte
  }
  return bits;
}

uint64_t valid_bits(const Column& column, size_t word) { return column.valid.empty() ? ~uint64_t{0} : column.valid[word]; }

// A NULL is stored as false, so the values can be combined without the validity bitmap. The validity does depend on the values:
// false AND NULL is false.
void combine(Column& into, const Column& other, bool is_and) {
  if (!into.valid.empty() || !other.valid.empty()) {
    std::vector<uint64_t> valid((into.rows + 63) / 64);
    for (size_t word = 0; word < valid.size(); ++word) {
      const uint64_t a_true = true_bits(into, word), b_true = true_bits(other, word);
      const uint64_t a_false = valid_bits(into, word) & ~a_true, b_false = valid_bits(other, word) & ~b_true;
      valid[word] = is_and ? (a_true & b_true) | a_false | b_false : a_true | b_true | (a_false & b_false);
    }
    into.valid = std::move(valid);
  }
  std::byte* const out = into.fixed.data();
  const std::byte* const in = other.fixed.data();
  const uint32_t rows = into.rows;  // std::byte may alias it, so the compiler would reload it for each row
  if (is_and) {
    for (uint32_t row = 0; row < rows; ++row) out[row] &= in[row];
  } else {
    for (uint32_t row = 0; row < rows; ++row) out[row] |= in[row];
  }
}

class Junction final : public Compound {
 public:
  Junction(bool is_and, std::vector<ExpressionPtr> arguments)
      : Compound({TypeKind::kBoolean}, std::move(arguments), false), is_and_(is_and) {}

  bool is_and() const { return is_and_; }
  std::string_view function() const override { return is_and_ ? "and" : "or"; }

  ColumnPtr evaluate(const Batch& batch, Selection selected, RowErrors& errors) const override {
    if (can_fail() && is_catching_errors()) return evaluate_in_any_order(batch, selected, errors);
    auto result = std::make_shared<Column>(*arguments().front()->evaluate(batch, selected, errors));
    for (size_t i = 1; i < arguments().size(); ++i) {
      std::vector<uint32_t> open;
      if (arguments()[i]->can_fail()) {
        open = undecided(*result, selected);
        if (open.empty()) continue;
      }
      combine(*result, *arguments()[i]->evaluate(batch, arguments()[i]->can_fail() ? &open : selected, errors), is_and_);
    }
    return result;
  }
  ExpressionForm form() const override { return {JunctionForm{is_and_}}; }
  std::string text() const override { return call_text(is_and_ ? "and" : "or", arguments()); }
  ExpressionPtr substitute(const std::vector<ExpressionPtr>& by) const override {
    return rebuilt(make_junction(is_and_ ? "and" : "or", substitute_arguments(by)));
  }

 private:
  // An argument that fails is left out, and its error counts only if the others do not decide the row (failure.h).
  ColumnPtr evaluate_in_any_order(const Batch& batch, Selection selected, RowErrors& errors) const {
    RowErrors all;
    const auto value_of = [&](size_t argument, Selection rows) {
      RowErrors found;
      ColumnPtr values = arguments()[argument]->evaluate(batch, rows, found);
      all.append_range(found);
      return with_failed_rows_replaced(std::move(values), found, {type(), is_and_});
    };
    auto result = std::make_shared<Column>(*value_of(0, selected));
    for (size_t i = 1; i < arguments().size(); ++i) {
      const std::vector<uint32_t> open = undecided(*result, selected);
      if (!open.empty()) combine(*result, *value_of(i, &open), is_and_);
    }
    std::erase_if(all, [&](const RowError& error) { return result->get<bool>(error.row) != is_and_; });
    errors.append_range(all);
    return result;
  }

  std::vector<uint32_t> undecided(const Column& result, Selection selected) const {
    if (!is_and_) return rows_where_not_true(result, selected);
    // A NULL is stored as false, but does not decide an AND.
    if (result.valid.empty()) return rows_where_true(result, selected);
    std::vector<uint32_t> rows;
    for (uint32_t i = 0; i < (selected == nullptr ? result.rows : selected->size()); ++i) {
      const uint32_t row = selected == nullptr ? i : (*selected)[i];
      if (result.get<bool>(row) || result.is_null(row)) rows.push_back(row);
    }
    return rows;
  }

  bool is_and_;
};

}  // namespace

Result<ExpressionPtr> as_condition(std::string_view construct, ExpressionPtr value) {
  if (value->type().kind == TypeKind::kBoolean) return value;
  if (value->type().kind == TypeKind::kUnknown) return make_cast(std::move(value), {TypeKind::kBoolean}, true);
  return fail(SqlState::kDatatypeMismatch,
              fmt::format("argument of {} must be type boolean, not type {}", construct, name_of(value->type())));
}

// Flattens nested ANDs or ORs and folds TRUE and FALSE, so that the text of a condition does not depend on how it was written.
Result<ExpressionPtr> make_junction(std::string_view name, std::vector<ExpressionPtr> arguments) {
  const bool is_and = name == "and";
  std::vector<ExpressionPtr> flat;
  for (ExpressionPtr& argument : arguments) {
    WEIR_TRY(const ExpressionPtr condition, as_condition(is_and ? "AND" : "OR", std::move(argument)));
    const Value* value = condition->literal();
    if (const auto* inner = dynamic_cast<const Junction*>(condition.get()); inner != nullptr && inner->is_and() == is_and) {
      flat.insert(flat.end(), inner->arguments().begin(), inner->arguments().end());
    } else if (value == nullptr || value->is_null()) {
      flat.push_back(condition);
    } else if (std::get<bool>(value->datum) != is_and) {
      return condition;
    }
  }
  if (flat.empty()) return make_literal({{TypeKind::kBoolean}, is_and});
  if (flat.size() == 1) return flat.front();
  return std::make_shared<Junction>(is_and, std::move(flat));
}

ExpressionPtr restore(const JunctionForm& form, const Type& /*type*/, Operands operands) {
  if (operands.empty() || !have_kind(operands, TypeKind::kBoolean)) return nullptr;
  return std::make_shared<Junction>(form.is_and, std::move(operands));
}

}  // namespace weir::columnar
