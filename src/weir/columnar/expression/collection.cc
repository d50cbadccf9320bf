#include <cstring>

#include <fmt/core.h>

#include "weir/base/assert.h"
#include "weir/columnar/expression/aggregate_extension.h"
#include "weir/columnar/expression/collection.h"
#include "weir/columnar/expression/compound.h"
#include "weir/columnar/expression/expression_form.h"
#include "weir/columnar/expression/special_form.h"
#include "weir/columnar/time/session_zone.h"
#include "weir/columnar/value_limit.h"

namespace weir::columnar {
namespace {

// Arguments: the value, then the sort keys. If it `is_keyed`, it has one key, and is NULL where that key is.
class CollectedValue final : public Compound {
 public:
  CollectedValue(std::vector<ExpressionPtr> arguments, std::vector<SortOrder> orders, bool is_keyed, bool shows_direction = false)
      : Compound({TypeKind::kText}, std::move(arguments), false),
        orders_(std::move(orders)),
        is_keyed_(is_keyed),
        shows_direction_(shows_direction) {}

  ColumnPtr evaluate(const Batch& batch, Selection selected, RowErrors& errors) const override {
    HeldValues held;
    std::vector<ColumnPtr> columns;
    for (const ExpressionPtr& argument : arguments()) columns.push_back(held.hold(argument->evaluate(batch, selected, errors)));
    ColumnBuilder result(type());
    std::string bytes;
    size_t next = 0;  // in `selected`
    for (uint32_t row = 0; row < batch.rows; ++row) {
      // The other rows have unspecified values, such as an empty jsonb.
      const bool is_selected = selected == nullptr || (next < selected->size() && (*selected)[next] == row);
      if (is_selected) ++next;
      if (!is_selected || (is_keyed_ && columns[1]->is_null(row))) {
        result.add_null();
        continue;
      }
      bytes.assign(sizeof(uint32_t), '\0');
      for (size_t i = 1; i < columns.size(); ++i) append_ordered_key(bytes, *columns[i], row, orders_[i - 1]);
      append_key(bytes, *columns[0], row);
      const auto size = static_cast<uint32_t>(bytes.size() - sizeof(uint32_t));
      std::memcpy(bytes.data(), &size, sizeof size);
      append_cell(bytes, *columns[0], row);
      result.add_text(bytes);
    }
    return result.finish();
  }
  ExpressionForm form() const override { return {CollectedForm{orders_, is_keyed_, shows_direction_}}; }
  std::string text() const override {
    std::string text = arguments()[0]->text();
    if (is_keyed_) return fmt::format("{}, {}{}", text, arguments()[1]->text(), shows_direction_ ? " ASC" : "");
    for (size_t i = 1; i < arguments().size(); ++i) {
      const SortOrder order = orders_[i - 1];
      text += fmt::format("{}{}{}{}", i == 1 ? " ORDER BY " : ", ", arguments()[i]->text(), order.is_descending ? " DESC" : "",
                          order.is_descending == order.has_nulls_first ? ""
                          : order.has_nulls_first                      ? " NULLS FIRST"
                                                                       : " NULLS LAST");
    }
    return text;
  }
  ExpressionPtr substitute(const std::vector<ExpressionPtr>& by) const override {
    return std::make_shared<CollectedValue>(substitute_arguments(by), orders_, is_keyed_, shows_direction_);
  }

 private:
  std::vector<SortOrder> orders_;
  bool is_keyed_;
  bool shows_direction_;
};

}  // namespace

Result<Aggregate> make_collection(ExpressionPtr value, std::vector<SortKey> order, bool is_distinct, ExpressionPtr filter) {
  WEIR_TRY(value, with_known_type(std::move(value)));
  if (value->type().kind == TypeKind::kArray) {
    return fail(SqlState::kFeatureNotSupported, "multidimensional arrays are not supported; use jsonb for nested lists");
  }
  WEIR_TRY(filter, as_filter(std::move(filter)));
  const Type type = array_of(value->type().kind);
  std::vector<ExpressionPtr> arguments = {std::move(value)};
  std::vector<SortOrder> orders;
  for (SortKey& key : order) {
    arguments.push_back(std::move(key.value));
    orders.push_back(key.order);
  }
  auto collected = std::make_shared<CollectedValue>(std::move(arguments), std::move(orders), false);
  return Aggregate{AggregateKind::kCollect, std::move(collected), is_distinct, std::move(filter), type};
}

ExpressionPtr make_keyed_value(ExpressionPtr value, SortKey key) {
  key.order.has_wide_json_numbers = TimeZoneScope::current().has_wide_json_numbers;
  // Arguments with the same text are evaluated once, so that of min_by must differ from that of max_by.
  const bool shows_direction = !key.order.is_descending && handles_edge_cases();
  return std::make_shared<CollectedValue>(std::vector{std::move(value), std::move(key.value)}, std::vector{key.order}, true,
                                          shows_direction);
}

CollectedItem unpack_collected(std::string_view argument) {
  uint32_t size = 0;
  WEIR_ASSERT(argument.size() >= sizeof size, argument.size());
  std::memcpy(&size, argument.data(), sizeof size);
  WEIR_ASSERT(argument.size() >= sizeof size + size, argument.size(), size);
  return {argument.substr(sizeof size, size), argument.substr(sizeof size + size)};
}

ExpressionPtr restore(const CollectedForm& form, const Type& /*type*/, Operands operands) {
  if (operands.size() != form.orders.size() + 1 || (form.is_keyed && form.orders.size() != 1)) return nullptr;
  return std::make_shared<CollectedValue>(std::move(operands), form.orders, form.is_keyed, form.shows_direction);
}

}  // namespace weir::columnar
