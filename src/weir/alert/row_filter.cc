#include "weir/alert/row_filter.h"

#include <algorithm>

#include "weir/streams/ops/map.h"

namespace weir::alert {
namespace {

using streams::PlanNode;

// A window only appends columns, so a condition on the other columns can be applied before it.
const PlanNode* source_below(const PlanNode& plan) {
  const PlanNode* node = &plan;
  while (node->kind == PlanNode::Kind::kWindow) node = node->inputs.front().get();
  return node->name.empty() ? nullptr : node;  // a source or a view
}

}  // namespace

RowFilter::RowFilter(const PlanNode& plan) {
  const PlanNode* node = &plan;
  for (; node->inputs.size() == 1; node = node->inputs.front().get()) {
    const PlanNode* const source = node->condition == nullptr ? nullptr : source_below(*node->inputs.front());
    if (source == nullptr || node->condition->can_fail()) continue;
    std::vector<size_t> columns;
    node->condition->collect_columns(columns);
    if (std::ranges::all_of(columns, [&](size_t column) { return column < source->schema->fields.size(); }))
      condition_ = node->condition;
  }
  if (!node->inputs.empty()) condition_ = nullptr;  // several sources
}

columnar::Batch RowFilter::apply(const columnar::Batch& rows) const {
  if (condition_ == nullptr || rows.rows == 0) return rows;
  columnar::RowErrors errors;
  std::vector<uint32_t> wanted;
  streams::select_true(*condition_->evaluate(rows, nullptr, errors), nullptr, wanted);
  return wanted.size() == rows.rows ? rows : pick(rows, wanted);
}

}  // namespace weir::alert
