#include "weir/streams/ops/map.h"

#include <map>
#include <numeric>

#include "weir/base/assert.h"
#include "weir/base/memory_charge.h"
#include "weir/columnar/value_limit.h"
#include "weir/streams/batch_bytes.h"

namespace weir::streams {

using columnar::Column;
using columnar::RowError;
using columnar::RowErrors;
using columnar::Selection;

void select_true(const Column& condition, Selection from, std::vector<uint32_t>& rows) {
  // Branch-free, because the condition is often unpredictable.
  const size_t count = from != nullptr ? from->size() : condition.rows;
  rows.resize(count);
  uint32_t kept = 0;
  for (size_t i = 0; i < count; ++i) {
    const uint32_t row = from != nullptr ? (*from)[i] : static_cast<uint32_t>(i);
    rows[kept] = row;
    kept += condition.get<bool>(row) ? 1 : 0;  // false where it is NULL
  }
  rows.resize(kept);
}

void drop_failed_rows(RowErrors errors, const Batch& batch, std::vector<uint32_t>& rows, Output& out) {
  if (errors.empty()) return;
  std::map<uint32_t, RowError> first;  // the first error of each row
  for (RowError& error : errors) {
    const uint32_t row = error.row;
    first.try_emplace(row, std::move(error));
  }
  std::erase_if(rows, [&](uint32_t row) { return first.contains(row); });
  for (auto& [row, error] : first) out.failed_rows.push_back({std::move(error.reason), batch.weight(row), error.state, row});
}

std::vector<columnar::ColumnPtr> evaluate_columns(std::span<const ExpressionPtr> expressions, const Batch& delta,
                                                  std::vector<uint32_t>& rows, Output& out) {
  columnar::HeldValues held;
  RowErrors errors;
  std::vector<columnar::ColumnPtr> values;
  for (const ExpressionPtr& expression : expressions) values.push_back(held.hold(expression->evaluate(delta, nullptr, errors)));
  rows.resize(delta.rows);
  std::iota(rows.begin(), rows.end(), 0);
  drop_failed_rows(std::move(errors), delta, rows, out);
  return values;
}

Map::Map(const PlanNode& plan) : schema_(plan.schema), condition_(plan.condition), columns_(plan.columns) {
  WEIR_ASSERT(plan.kind == PlanNode::Kind::kMap && columns_.size() == schema_->fields.size(), columns_.size());
}

Step Map::change(size_t, const Batch& delta, Output& out) {
  columnar::HeldValues held;
  RowErrors errors;
  if (condition_) {
    select_true(*condition_->evaluate(delta, nullptr, errors), nullptr, selected_);
  } else {
    selected_.resize(delta.rows);
    std::iota(selected_.begin(), selected_.end(), 0);
  }
  Batch result{.schema = schema_, .weights = delta.weights, .rows = delta.rows, .origins = delta.origins};
  if (!selected_.empty()) {
    const Selection rows = selected_.size() < delta.rows ? &selected_ : nullptr;
    for (const ExpressionPtr& column : columns_) result.columns.push_back(held.hold(column->evaluate(delta, rows, errors)));
  }
  drop_failed_rows(std::move(errors), delta, selected_, out);
  if (selected_.empty()) return Step::kDone;
  // pick() copies an input column once for each time that it appears in the projection.
  if (selected_.size() < delta.rows && !charge_memory(value_bytes(result) / delta.rows, selected_.size())) return Step::kDone;
  out.batches.push_back(selected_.size() < delta.rows ? pick(result, selected_) : std::move(result));
  return Step::kDone;
}

}  // namespace weir::streams
