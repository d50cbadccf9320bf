// Decides whether the rows that a Top-N stores can get other columns. Their encoding breaks the ties of ORDER BY, and the same
// rows must stay within the limit.
#include <algorithm>

#include "weir/streams/ops/rank/rank_row.h"
#include "weir/streams/plan_properties.h"
#include "weir/streams/takeover/comparison.h"

namespace weir::streams {
namespace {

// The values that two tied rows are known to share.
class SharedValues {
 public:
  void add(const ExpressionPtr& value) {
    all_.push_back(value);
    if (needs_cell(value->type().kind)) return;
    identical_.push_back(value);
    schema_.fields.push_back({value->text(), value->type()});
  }
  bool determine(const ExpressionPtr& value) const {
    return std::ranges::any_of(all_, [&](const ExpressionPtr& one) { return is_same_value(one, value); }) ||
           computed_from(value, identical_, schema_) != nullptr;
  }

 private:
  Expressions all_;
  Expressions identical_;  // equal values of the others may differ in their form
  columnar::Schema schema_;
};

// The values that decide the order of tied rows, the most significant first (ops/rank/rank_row.h).
std::vector<std::string> tie_breakers(const PlanNode& top, const Expressions& columns) {
  const PlanProperties input = properties_of(*top.inputs[0]);
  SharedValues shared;
  for (const ExpressionPtr& key : top.columns) shared.add(value_over(key, columns));
  for (const columnar::SortKey& key : top.order) shared.add(value_over(key.value, columns));
  const auto is_shared_key = [&](const std::vector<size_t>& key) {
    return std::ranges::all_of(key, [&](size_t column) { return shared.determine(columns[column]); });
  };
  std::vector<std::string> breakers;
  for (const ExpressionPtr& column : columns) {
    if (!shared.determine(column) && std::ranges::none_of(input.unique_keys, is_shared_key))
      breakers.push_back(value_text(column));
    shared.add(column);
  }
  if (!input.unique_keys.empty()) return breakers;
  for (const ExpressionPtr& column : columns) {
    const std::string form = "the form of " + value_text(column);
    if (needs_cell(column->type().kind) && std::ranges::count(breakers, form) == 0) breakers.push_back(form);
  }
  return breakers;
}

}  // namespace

std::optional<RowMapping> compare_top_n_rows(const OldAndNew<PlanPtr>& steps, const ComparedRows& input) {
  RowMapping mapping{steps.old->inputs[0]->schema, steps.next->inputs[0]->schema};
  const bool is_same = std::ranges::equal(input.old.columns, input.next.columns, is_same_value);
  for (size_t i = 0; i < input.next.columns.size(); ++i) {
    mapping.columns.push_back(is_same ? stored_column(*mapping.from, i)
                                      : computed_from(input.next.columns[i], input.old.columns, *mapping.from));
    // A row that fails would make room for one that may not be stored.
    if (mapping.columns.back() == nullptr || mapping.columns.back()->can_fail()) return std::nullopt;
  }
  if (!is_same && tie_breakers(*steps.old, input.old.columns) != tie_breakers(*steps.next, input.next.columns))
    return std::nullopt;
  return mapping;
}

}  // namespace weir::streams
