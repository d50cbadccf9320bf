#include "weir/columnar/expression/expression.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/base/assert.h"
#include "weir/base/work_scope.h"
#include "weir/columnar/expression/expression_form.h"
#include "weir/columnar/expression/expression_text.h"
#include "weir/columnar/expression/finite_offset.h"
#include "weir/columnar/value_limit.h"

namespace weir::columnar {
namespace {

class ColumnReference final : public Expression {
 public:
  ColumnReference(size_t index, Type type, std::string name) : Expression(type), index_(index), name_(std::move(name)) {}

  ColumnPtr evaluate(const Batch& batch, Selection, RowErrors&) const override {
    WEIR_ASSERT(index_ < batch.columns.size(), index_, batch.columns.size());
    const ColumnPtr& column = batch.columns[index_];
    WEIR_ASSERT(column->type.kind == type().kind, name_, static_cast<int>(column->type.kind), static_cast<int>(type().kind));
    return column;
  }
  ExpressionForm form() const override { return {ColumnForm{index_, name_}}; }
  std::string text() const override { return name_; }
  void collect_columns(std::vector<size_t>& columns) const override {
    if (std::find(columns.begin(), columns.end(), index_) == columns.end()) columns.push_back(index_);
  }
  ExpressionPtr substitute(const std::vector<ExpressionPtr>& by) const override {
    WEIR_ASSERT(index_ < by.size(), index_, by.size());
    return by[index_];
  }
  bool can_fail() const override { return false; }

 private:
  size_t index_;
  std::string name_;
};

// Doubles the filled part at each step. The size of `into` is a multiple of that of `value`.
void fill_with_copies(std::span<std::byte> into, std::span<const std::byte> value) {
  if (into.empty()) return;
  std::ranges::copy(value, into.begin());
  for (size_t filled = value.size(); filled < into.size(); filled *= 2)
    std::copy_n(into.data(), std::min(filled, into.size() - filled), into.data() + filled);
}

// Repeats the single row of `from` `rows` times.
ColumnPtr repeated(const Column& from, uint32_t rows) {
  auto column = std::make_shared<Column>();
  column->type = from.type;
  column->rows = rows;
  if (!from.valid.empty()) column->valid.assign((rows + 63) / 64, from.is_null(0) ? 0 : ~uint64_t{0});
  column->fixed.resize(rows * from.fixed.size());
  column->heap.resize(rows * from.heap.size());
  fill_with_copies(std::span(column->fixed), from.fixed);
  fill_with_copies(std::as_writable_bytes(std::span(column->heap)), std::as_bytes(std::span(from.heap)));
  if (!from.ends.empty()) column->ends.resize(rows);
  for (size_t row = 0; row < column->ends.size(); ++row) column->ends[row] = static_cast<uint32_t>((row + 1) * from.heap.size());
  return column;
}

constexpr size_t kLiteralBytesPerNode = 64;

class Literal final : public Expression, public std::enable_shared_from_this<Literal> {
 public:
  explicit Literal(Value value)
      : Expression(value.type),
        value_(std::move(value)),
        long_row_(literal_size(value_) > 1 ? single_row_column(value_) : nullptr) {}

  ColumnPtr row() const { return long_row_ != nullptr ? long_row_ : single_row_column(value_); }
  ColumnPtr evaluate(const Batch& batch, Selection selected, RowErrors& errors) const override {
    ColumnPtr one = row();
    if (batch.rows == 1) return one;
    if (long_row_ != nullptr && batch.rows > 0) {
      if (auto error = value_limit().check(0, one->heap.size() * batch.rows, 0)) {
        return failed(*error, batch.rows, selected, errors);
      }
      if (!charge_work(one->heap.size() * batch.rows)) return null_column(one->type, batch.rows);
    }
    return repeated(*one, batch.rows);
  }
  ExpressionForm form() const override { return {LiteralForm{value_.datum}}; }
  std::string text() const override { return literal_text(value_); }
  void collect_columns(std::vector<size_t>&) const override {}
  ExpressionPtr substitute(const std::vector<ExpressionPtr>&) const override { return shared_from_this(); }
  const Value* literal() const override { return &value_; }
  bool can_fail() const override { return false; }
  uint64_t size() const override { return literal_size(value_); }

 private:
  ColumnPtr failed(const RowError& error, uint32_t rows, Selection selected, RowErrors& errors) const {
    for (size_t i = 0; i < (selected == nullptr ? rows : selected->size()); ++i) {
      errors.push_back({selected == nullptr ? static_cast<uint32_t>(i) : (*selected)[i], error.state, error.reason});
    }
    return repeated(*single_row_column({type(), {}}), rows);
  }

  Value value_;
  ColumnPtr long_row_;
};

class Parameter final : public Expression {
 public:
  explicit Parameter(Type* type) : Expression(*type), decided_(type), null_{*type, {}} {}

  ColumnPtr evaluate(const Batch& batch, Selection, RowErrors&) const override {
    return repeated(*single_row_column(null_), batch.rows);
  }
  std::string text() const override { return "$"; }
  void collect_columns(std::vector<size_t>&) const override {}
  ExpressionPtr substitute(const std::vector<ExpressionPtr>&) const override { return std::make_shared<Parameter>(decided_); }
  const Value* literal() const override { return &null_; }
  Type* parameter() const override { return decided_; }
  bool can_fail() const override { return false; }

 private:
  Type* decided_;
  Value null_;
};

class Deferred final : public Expression {
 public:
  Deferred(Type type, std::string text, std::shared_ptr<ExpressionPtr> value)
      : Expression(type), text_(std::move(text)), value_(std::move(value)) {}

  ColumnPtr evaluate(const Batch&, Selection, RowErrors&) const override { WEIR_UNREACHABLE(text_); }
  std::string text() const override { return text_; }
  void collect_columns(std::vector<size_t>& columns) const override { columns.push_back(kDeferredColumn); }
  ExpressionPtr substitute(const std::vector<ExpressionPtr>&) const override {
    WEIR_ASSERT(*value_ != nullptr, text_);
    return *value_;
  }

 private:
  std::string text_;
  std::shared_ptr<ExpressionPtr> value_;
};

}  // namespace

ExpressionPtr make_deferred(Type type, std::string text, std::shared_ptr<ExpressionPtr> value) {
  return std::make_shared<Deferred>(type, std::move(text), std::move(value));
}

ExpressionPtr make_parameter(Type* type) { return std::make_shared<Parameter>(type); }

ColumnPtr single_row_column(const Value& value) {
  // An untyped literal that was never cast is text.
  ColumnBuilder builder(value.type.kind == TypeKind::kUnknown ? Type{TypeKind::kText} : value.type);
  builder.add_value(value);
  return builder.finish();
}

ColumnPtr literal_row(const Expression& literal) {
  const auto* const known = dynamic_cast<const Literal*>(&literal);
  return known != nullptr ? known->row() : single_row_column(*literal.literal());
}

uint64_t literal_size(const Value& value) {
  const auto* const text = std::get_if<std::string>(&value.datum);
  return 1 + (text == nullptr ? 0 : text->size() / kLiteralBytesPerNode);
}

ExpressionPtr make_column(size_t index, Type type, std::string name) {
  return std::make_shared<ColumnReference>(index, type, std::move(name));
}

ExpressionPtr make_literal(Value value) { return std::make_shared<Literal>(std::move(value)); }

Result<Value> constant(const Expression& expression) {
  if (const Value* value = expression.literal()) return *value;
  std::vector<size_t> columns;
  expression.collect_columns(columns);
  if (!columns.empty()) return fail(SqlState::kInvalidColumnReference, fmt::format("{} is not a constant", expression.text()));
  Batch batch;
  batch.rows = 1;
  RowErrors errors;
  const ColumnPtr column = expression.evaluate(batch, nullptr, errors);
  if (is_work_interrupted()) return fail(SqlState::kQueryCanceled, "evaluation was interrupted");
  if (!errors.empty()) return fail(errors.front().state, errors.front().reason);
  Value value = column->value(0);
  value.type = expression.type();
  return value;
}

ExpressionForm Expression::form() const { return {}; }

bool is_datum_of(const Datum& datum, const Type& type) {
  using enum TypeKind;
  constexpr size_t kUuidBytes = 16;
  if (std::holds_alternative<std::monostate>(datum)) return true;
  switch (type.kind) {
    case kBoolean: return std::holds_alternative<bool>(datum);
    case kSmallint:
    case kInteger:
    case kBigint:
    case kDate:
    case kTime:
    case kTimestamp:
    case kTimestamptz: return std::holds_alternative<int64_t>(datum);
    case kFloat4:
    case kFloat8: return std::holds_alternative<double>(datum);
    case kNumeric: {
      const auto* const number = std::get_if<Numeric>(&datum);
      return number != nullptr && number->scale >= 0 && number->scale <= kNumericScaleMax;
    }
    case kInterval: return std::holds_alternative<Interval>(datum);
    case kUuid: return std::holds_alternative<std::string>(datum) && std::get<std::string>(datum).size() == kUuidBytes;
    case kUnknown:
    case kText:
    case kJsonb:
    case kBytea:
    case kArray: return std::holds_alternative<std::string>(datum);
  }
  return false;
}

bool have_kind(std::span<const ExpressionPtr> operands, TypeKind kind) {
  return std::ranges::all_of(operands, [kind](const ExpressionPtr& operand) { return operand->type().kind == kind; });
}

ExpressionPtr restore(const ColumnForm& form, const Type& type, Operands operands) {
  return operands.empty() ? make_column(form.index, type, form.name) : nullptr;
}

ExpressionPtr restore(const LiteralForm& form, const Type& type, Operands operands) {
  return operands.empty() && is_datum_of(form.datum, type) ? make_literal({type, form.datum}) : nullptr;
}

ExpressionPtr restore(const FiniteOffsetForm& form, const Type& /*type*/, Operands operands) {
  if (!operands.empty() || form.literal == nullptr || form.literal->literal() == nullptr) return nullptr;
  return std::make_shared<FiniteOffset>(form.literal);
}

}  // namespace weir::columnar
