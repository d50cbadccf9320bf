#include <algorithm>

#include "weir/base/work_scope.h"
#include "weir/columnar/expression/compound.h"
#include "weir/columnar/expression/expression_text.h"
#include "weir/columnar/expression/lookup.h"
#include "weir/columnar/value_limit.h"

namespace weir::columnar {
namespace {

class LookupCall final : public Compound {
 public:
  LookupCall(std::string name, std::vector<ExpressionPtr> arguments, Type type, std::shared_ptr<const Lookup> lookup)
      : Compound(type, std::move(arguments), true), name_(std::move(name)), lookup_(std::move(lookup)) {}

  ColumnPtr evaluate(const Batch& batch, Selection selected, RowErrors& errors) const override {
    std::vector<ColumnPtr> columns;
    for (const ExpressionPtr& argument : arguments()) columns.push_back(argument->evaluate(batch, selected, errors));
    const ValueLimit limit = value_limit();
    ColumnBuilder result(type());
    std::vector<Value> values(columns.size());
    const auto add_nulls_before = [&](uint32_t row) {
      while (result.rows() < row) result.add_null();
    };
    const uint32_t count = selected == nullptr ? batch.rows : static_cast<uint32_t>(selected->size());
    for (uint32_t i = 0; i < count; ++i) {
      const uint32_t row = selected == nullptr ? i : (*selected)[i];
      add_nulls_before(row);
      const auto is_null = [row](const ColumnPtr& column) { return column->is_null(row); };
      if (!lookup_->accepts_nulls() && std::ranges::any_of(columns, is_null)) continue;
      constexpr uint64_t kLookupUnits = 1000;
      if (!charge_work(kLookupUnits)) return null_column(type(), batch.rows);
      std::ranges::transform(columns, values.begin(), [row](const ColumnPtr& column) { return column->value(row); });
      const Result<Value> found = lookup_->find(values);
      std::optional<RowError> error =
          found ? limit.check(row, result.heap_bytes(), 0) : RowError{row, sql_state_of(found.error()), found.error().message()};
      if (error)
        errors.push_back(std::move(*error));
      else
        result.add_value(*found);
    }
    add_nulls_before(batch.rows);
    return result.finish();
  }
  std::string text() const override { return call_text(name_, arguments()); }
  ExpressionPtr substitute(const std::vector<ExpressionPtr>& by) const override {
    return std::make_shared<LookupCall>(name_, substitute_arguments(by), type(), lookup_);
  }

 private:
  std::string name_;
  std::shared_ptr<const Lookup> lookup_;
};

}  // namespace

Result<ExpressionPtr> make_lookup(std::string name, std::vector<ExpressionPtr> arguments, Type type,
                                  std::shared_ptr<const Lookup> lookup) {
  std::vector<Value> values;
  for (const ExpressionPtr& argument : arguments) {
    const Value* const value = argument->literal();
    if (value == nullptr || argument->parameter() != nullptr) continue;
    if (value->is_null() && !lookup->accepts_nulls()) return make_literal({type, {}});
    values.push_back(*value);
  }
  if (values.size() < arguments.size()) {
    return std::make_shared<LookupCall>(std::move(name), std::move(arguments), type, std::move(lookup));
  }
  WEIR_TRY(Value found, lookup->find(values));
  found.type = type;
  return make_literal(std::move(found));
}

}  // namespace weir::columnar
