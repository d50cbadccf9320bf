#include "weir/alert/firing/lineage.h"

#include <algorithm>

namespace weir::alert {
namespace {

using columnar::ExpressionPtr;
using streams::PlanNode;
using Expressions = std::vector<ExpressionPtr>;

std::vector<size_t> columns_in(const ExpressionPtr& expression) {
  std::vector<size_t> columns;
  expression->collect_columns(columns);
  return columns;
}

std::optional<size_t> plain_column(const ExpressionPtr& expression) {
  if (expression == nullptr || expression->depth() != 1) return std::nullopt;
  const std::vector<size_t> columns = columns_in(expression);
  if (columns.size() != 1) return std::nullopt;
  return columns.front();
}

Expressions identity_of(const columnar::Schema& schema) {
  Expressions columns;
  for (const columnar::Field& field : schema.fields)
    columns.push_back(columnar::make_column(columns.size(), field.type, field.name));
  return columns;
}

// Replaces column i of `expression` by by[i]. Returns null if a column has no replacement. Computed columns are not substituted
// into computed expressions, because the result would grow exponentially over many steps.
ExpressionPtr rewritten(const ExpressionPtr& expression, const Expressions& by) {
  const bool is_plain = plain_column(expression).has_value();
  for (const size_t column : columns_in(expression)) {
    if (column >= by.size() || by[column] == nullptr || (!is_plain && by[column]->depth() > 1)) return nullptr;
  }
  return expression->substitute(by);
}

// Translates `above`, a lineage over a step's output, to one of the step's inputs.
Lineage below(const Lineage& above, const Expressions& by, const Expressions& by_for_conditions) {
  Lineage lineage{.window = above.window};
  for (size_t i = 0; i < above.values.size(); ++i) {
    ExpressionPtr value = rewritten(above.values[i], by);
    if (value == nullptr || columns_in(value).empty()) continue;
    lineage.columns.push_back(above.columns[i]);
    lineage.values.push_back(std::move(value));
  }
  for (const ExpressionPtr& condition : above.conditions) {
    if (ExpressionPtr kept = rewritten(condition, by_for_conditions)) lineage.conditions.push_back(std::move(kept));
  }
  return lineage;
}

// A join key column of the other side is replaced by this side's key.
Lineage below_join(const PlanNode& join, const Lineage& above, size_t side) {
  const size_t left_size = join.inputs[0]->schema->fields.size();
  Expressions own(join.schema->fields.size());
  std::ranges::copy(identity_of(*join.inputs[side]->schema), own.begin() + static_cast<ptrdiff_t>(side == 0 ? 0 : left_size));
  Expressions by = own;
  for (const streams::JoinKey& key : join.join_keys) {
    const std::optional<size_t> other = plain_column(side == 0 ? key.right : key.left);
    if (other) by.at(*other + (side == 0 ? left_size : 0)) = side == 0 ? key.left : key.right;
  }
  // A condition on the nullable side of an outer join does not restrict that side's records.
  const bool may_be_null = side == 0 ? join.keeps_right : join.keeps_left;
  return below(above, by, may_be_null ? Expressions() : own);
}

std::optional<Lineage::Window> window_in(const PlanNode& window, const Lineage& above) {
  // The records of other windows are found by the other key columns alone. Stored evidence depends on this choice.
  const bool has_fixed_length = window.window_kind == PlanNode::WindowKind::kFixed && window.time_zone.empty();
  if (!has_fixed_length && window.calendar == streams::WindowCalendar{}) return above.window;
  const size_t start = window.inputs[0]->schema->fields.size();
  // The end comes first, because the windows of CUMULATE share their start.
  for (const size_t bound : {start + 1, start}) {
    for (size_t i = 0; i < above.values.size(); ++i) {
      if (plain_column(above.values[i]) == bound)
        return Lineage::Window{above.columns[i], bound > start, streams::WindowGrid(shape_of(window))};
    }
  }
  return above.window;
}

// The lineages of a LEFT JOIN's inputs begin at `left` and `right`. If the right input determines less of the key, it only adds
// columns to the row, and its records did not cause it.
void omit_enrichment(std::vector<Lineage>& found, size_t left, size_t right) {
  size_t most = 0;
  for (size_t i = left; i < right; ++i) most = std::max(most, found[i].columns.size());
  const auto determines_less = [most](const Lineage& lineage) { return lineage.columns.size() < most; };
  found.erase(std::remove_if(found.begin() + static_cast<ptrdiff_t>(right), found.end(), determines_less), found.end());
}

// Returns false if a leaf is a view.
bool trace(const PlanNode& node, Lineage above, std::vector<Lineage>& found) {
  using Kind = PlanNode::Kind;
  if (node.kind == Kind::kView) return node.name.empty();
  if (node.kind == Kind::kSource) {
    above.source = node.name;
    found.push_back(std::move(above));
    return true;
  }
  const size_t before = found.size();
  for (size_t input = 0; input < node.inputs.size(); ++input) {
    const bool computes = node.kind == Kind::kMap || node.kind == Kind::kGroup || node.kind == Kind::kMatch;
    const Expressions by = computes ? node.columns : identity_of(*node.inputs[input]->schema);
    Lineage next = node.kind == Kind::kJoin ? below_join(node, above, input) : below(above, by, by);
    if (node.kind == Kind::kMap && node.condition != nullptr) next.conditions.push_back(node.condition);
    if (node.kind == Kind::kWindow) next.window = window_in(node, above);
    const size_t first = found.size();
    if (!trace(*node.inputs[input], std::move(next), found)) return false;
    if (input == 1 && node.method != nullptr && node.keeps_left && !node.keeps_right) omit_enrichment(found, before, first);
  }
  return true;
}

}  // namespace

std::vector<Lineage> lineage_of(const PlanNode& plan, const std::vector<size_t>& key) {
  const Expressions columns = identity_of(*plan.schema);
  Lineage top{.columns = key};
  for (const size_t column : key) top.values.push_back(columns.at(column));
  std::vector<Lineage> found;
  if (!trace(plan, std::move(top), found)) return {};
  const auto is_unrelated = [](const Lineage& lineage) { return lineage.columns.empty() && !lineage.window; };
  if (!std::ranges::all_of(found, is_unrelated)) std::erase_if(found, is_unrelated);
  return found;
}

}  // namespace weir::alert
