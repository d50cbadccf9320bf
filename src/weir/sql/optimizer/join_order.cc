#include "weir/sql/optimizer/rewrites.h"

#include <algorithm>
#include <optional>

#include "weir/sql/planner/columns.h"

namespace weir::sql {

namespace {

using streams::JoinKey;

// Whether `step` only filters the result of a cross join, by a condition that can be evaluated at any other point.
bool is_movable_filter(const PlanNode& step) {
  if (step.kind != PlanNode::Kind::kMap || step.condition == nullptr || step.condition->can_fail()) return false;
  if (step.columns.size() != step.inputs[0]->schema->fields.size()) return false;
  for (size_t i = 0; i < step.columns.size(); ++i) {
    if (as_column(*step.columns[i]) != i) return false;
  }
  return has_cross_join(step);
}

// A flattened tree of inner joins. The keys refer to the concatenated columns of all parts.
struct JoinGraph {
  std::vector<PlanPtr> parts;
  std::vector<size_t> part_of;  // the part of each column
  std::vector<JoinKey> keys;
  std::vector<ExpressionPtr> conditions;  // of the filters between the joins
  bool has_cross_join = false;            // some join has no keys
  bool moves_filters = false;
};

void flatten_joins(const PlanPtr& plan, const std::vector<ExpressionPtr>& columns, size_t first, JoinGraph& into) {
  if (into.moves_filters && is_movable_filter(*plan)) {
    flatten_joins(plan->inputs[0], columns, first, into);
    into.conditions.push_back(plan->condition->substitute({columns.begin() + static_cast<ptrdiff_t>(first), columns.end()}));
    return;
  }
  if (!is_plain_inner_join(*plan)) {
    into.part_of.insert(into.part_of.end(), plan->schema->fields.size(), into.parts.size());
    into.parts.push_back(plan);
    return;
  }
  const size_t middle = first + plan->inputs[0]->schema->fields.size();
  flatten_joins(plan->inputs[0], columns, first, into);
  flatten_joins(plan->inputs[1], columns, middle, into);
  const std::vector<ExpressionPtr> left(columns.begin() + static_cast<ptrdiff_t>(first), columns.end());
  const std::vector<ExpressionPtr> right(columns.begin() + static_cast<ptrdiff_t>(middle), columns.end());
  for (const JoinKey& key : plan->join_keys)
    into.keys.push_back({key.left->substitute(left), key.right->substitute(right), key.nulls_equal});
  into.has_cross_join = into.has_cross_join || plan->join_keys.empty();
}

// Joins the parts one at a time and tracks the position of each column.
class JoinOrder {
 public:
  explicit JoinOrder(JoinGraph joined)
      : graph_(std::move(joined)), places_(graph_.part_of.size()), is_joined_(graph_.parts.size()) {
    plan_ = graph_.parts[0];
    place(0, 0);
  }

  PlanPtr run() {
    for (size_t count = 1; count < graph_.parts.size(); ++count) add(next());
    const std::vector<ExpressionPtr> columns = columns_now();
    for (const ExpressionPtr& condition : graph_.conditions) plan_ = filtered(plan_, {condition->substitute(columns)});
    return plan_;
  }
  // The original columns over the current plan; null for those of parts that are not joined yet.
  std::vector<ExpressionPtr> columns_now() const {
    std::vector<ExpressionPtr> columns(places_.size());
    for (size_t column = 0; column < places_.size(); ++column) {
      if (places_[column]) columns[column] = column_of(*plan_->schema, *places_[column]);
    }
    return columns;
  }

 private:
  void place(size_t part, size_t first) {
    is_joined_[part] = true;
    for (size_t column = 0; column < places_.size(); ++column) {
      if (graph_.part_of[column] == part) places_[column] = first++;
    }
  }
  // Whether `side` reads only parts that are already joined (is_known), or only `part` (is_of).
  bool is_known(const ExpressionPtr& side) const {
    return std::ranges::all_of(columns_read(*side), [&](size_t column) { return is_joined_[graph_.part_of[column]]; });
  }
  bool is_of(const ExpressionPtr& side, size_t part) const {
    const std::vector<size_t> columns = columns_read(*side);
    return !columns.empty() && std::ranges::all_of(columns, [&](size_t column) { return graph_.part_of[column] == part; });
  }
  bool connects(const JoinKey& key, size_t part) const {
    return (is_known(key.left) && is_of(key.right, part)) || (is_known(key.right) && is_of(key.left, part));
  }
  size_t next() const {
    std::optional<size_t> first;
    for (size_t part = 0; part < is_joined_.size(); ++part) {
      if (is_joined_[part]) continue;
      if (!first) first = part;
      if (std::ranges::any_of(graph_.keys, [&](const JoinKey& key) { return connects(key, part); })) return part;
    }
    return *first;
  }

  void add(size_t part) {
    const PlanPtr& added = graph_.parts[part];
    std::vector<ExpressionPtr> own(places_.size());
    for (size_t column = 0, place = 0; column < places_.size(); ++column) {
      if (graph_.part_of[column] == part) own[column] = column_of(*added->schema, place++);
    }
    const std::vector<ExpressionPtr> known = columns_now();
    std::vector<JoinKey> keys;
    std::erase_if(graph_.keys, [&](const JoinKey& key) {
      if (!connects(key, part)) return false;
      const bool is_swapped = !(is_known(key.left) && is_of(key.right, part));
      const ExpressionPtr& left = is_swapped ? key.right : key.left;
      const ExpressionPtr& right = is_swapped ? key.left : key.right;
      keys.push_back({left->substitute(known), right->substitute(own), key.nulls_equal});
      return true;
    });
    const size_t before = plan_->schema->fields.size();
    plan_ = joined(plan_, added, std::move(keys), false, false);
    place(part, before);
    // Remaining keys whose sides are both available now become filters.
    const std::vector<ExpressionPtr> now = columns_now();
    std::vector<ExpressionPtr> conditions;
    std::erase_if(graph_.keys, [&](const JoinKey& key) {
      if (!is_known(key.left) || !is_known(key.right)) return false;
      conditions.push_back(
          checked_call(key.nulls_equal ? "is not distinct from" : "=", {key.left->substitute(now), key.right->substitute(now)}));
      return true;
    });
    plan_ = filtered(plan_, conditions);
  }

  JoinGraph graph_;
  std::vector<std::optional<size_t>> places_;  // the position of each column in `plan_`
  std::vector<bool> is_joined_;
  PlanPtr plan_;
};

}  // namespace

bool has_cross_join(const PlanNode& plan) {
  if (plan.kind == PlanNode::Kind::kMap) return has_cross_join(*plan.inputs[0]);
  return is_plain_inner_join(plan) &&
         (plan.join_keys.empty() || has_cross_join(*plan.inputs[0]) || has_cross_join(*plan.inputs[1]));
}

PlanPtr with_join_order(const PlanPtr& plan, bool moves_filters) {
  if (plan->inputs.empty()) return plan;
  if (is_plain_inner_join(*plan)) {
    JoinGraph parts;
    parts.moves_filters = moves_filters;
    flatten_joins(plan, columns_of(*plan->schema), 0, parts);
    if (parts.has_cross_join && parts.parts.size() > 2) {
      for (PlanPtr& part : parts.parts) part = with_join_order(part, moves_filters);
      JoinOrder order(std::move(parts));
      PlanPtr result = order.run();
      return mapped(std::move(result), order.columns_now(), names_of_fields(*plan->schema));
    }
  }
  auto node = std::make_shared<PlanNode>(*plan);
  for (PlanPtr& input : node->inputs) input = with_join_order(input, moves_filters);
  return node;
}

}  // namespace weir::sql
