// Simplifies a plan: prunes unused columns, and merges or removes steps that only pass rows on.
#include <algorithm>

#include "weir/sql/optimizer/rewrites.h"
#include "weir/sql/optimizer/steps.h"
#include "weir/sql/pg_catalog/catalog_functions.h"
#include "weir/sql/planner/columns.h"
#include "weir/streams/ops/random_map.h"

namespace weir::sql {

namespace {

using columnar::Schema;
using Kind = PlanNode::Kind;

// A plan after column pruning. `columns` maps each original column to its new reference, or to null if it was pruned.
struct PrunedPlan {
  PlanPtr plan;
  std::vector<ExpressionPtr> columns;
};

PrunedPlan pruned(const PlanPtr& plan, const std::vector<bool>& wanted);

ExpressionPtr rebased(const ExpressionPtr& expression, const std::vector<ExpressionPtr>& columns) {
  return expression == nullptr ? nullptr : expression->substitute(columns);
}

// Maps the original columns at the indexes `retained` to the columns of `schema`, in order.
std::vector<ExpressionPtr> columns_at(const Schema& schema, const std::vector<size_t>& retained, size_t before) {
  std::vector<ExpressionPtr> columns(before);
  for (size_t i = 0; i < retained.size(); ++i) columns[retained[i]] = column_of(schema, i);
  return columns;
}

columnar::SchemaPtr part_of(const Schema& schema, const std::vector<size_t>& retained) {
  Schema part;
  for (const size_t i : retained) part.fields.push_back(schema.fields[i]);
  return std::make_shared<const Schema>(std::move(part));
}

PrunedPlan pruned_map(const PlanNode& map, std::vector<bool> wanted) {
  if (draws_random_values(map)) wanted.assign(wanted.size(), true);
  for (size_t i = 0; i < wanted.size(); ++i) wanted[i] = wanted[i] || has_effect(*map.columns[i]);
  // Rows that are only counted still need one column, unless they never had one, as in a query without FROM.
  if (!wanted.empty() && std::ranges::find(wanted, true) == wanted.end()) {
    const std::vector<size_t> filter_columns = map.condition == nullptr ? std::vector<size_t>{} : columns_read(*map.condition);
    const auto is_filter_column = [&](const ExpressionPtr& column) {
      return !filter_columns.empty() && as_column(*column) == filter_columns[0];
    };
    const auto cheapest = std::ranges::find_if(map.columns, is_filter_column);
    wanted[cheapest == map.columns.end() ? 0 : static_cast<size_t>(cheapest - map.columns.begin())] = true;
  }
  std::vector<bool> needed(map.inputs[0]->schema->fields.size());
  std::vector<size_t> retained;
  for (size_t i = 0; i < wanted.size(); ++i) {
    if (!wanted[i]) continue;
    retained.push_back(i);
    mark_used(needed, map.columns[i]);
  }
  mark_used(needed, map.condition);
  PrunedPlan input = pruned(map.inputs[0], needed);
  auto node = std::make_shared<PlanNode>(map);
  node->schema = part_of(*map.schema, retained);
  node->columns.clear();
  for (const size_t i : retained) node->columns.push_back(rebased(map.columns[i], input.columns));
  node->condition = rebased(map.condition, input.columns);
  node->inputs[0] = std::move(input.plan);
  return {node, columns_at(*node->schema, retained, wanted.size())};
}

PrunedPlan pruned_window(const PlanNode& window, const std::vector<bool>& wanted) {
  const size_t before = window.inputs[0]->schema->fields.size();
  std::vector<bool> needed(wanted.begin(), wanted.begin() + static_cast<ptrdiff_t>(before));
  needed[window.time_column] = true;
  PrunedPlan input = pruned(window.inputs[0], needed);
  const size_t time = *as_column(*input.columns[window.time_column]);
  PlanPtr node = windowed_like(window, std::move(input.plan), time);
  const size_t after = node->schema->fields.size();
  input.columns.push_back(column_of(*node->schema, after - 2));
  input.columns.push_back(column_of(*node->schema, after - 1));
  return {std::move(node), std::move(input.columns)};
}

// All keys are retained, since removing one would change the groups.
PrunedPlan pruned_group(const PlanNode& group, const std::vector<bool>& wanted) {
  std::vector<bool> needed(group.inputs[0]->schema->fields.size());
  std::vector<size_t> retained;
  for (size_t i = 0; i < group.columns.size(); ++i) {
    retained.push_back(i);
    mark_used(needed, group.columns[i]);
  }
  for (size_t i = 0; i < group.aggregates.size(); ++i) {
    // An aggregate without GROUP BY still produces a row if none of its values is used.
    if (!wanted[group.columns.size() + i] && !(group.columns.empty() && retained.empty() && i + 1 == group.aggregates.size()))
      continue;
    retained.push_back(group.columns.size() + i);
    mark_used(needed, group.aggregates[i].argument);
    mark_used(needed, group.aggregates[i].filter);
  }
  PrunedPlan input = pruned(group.inputs[0], needed);
  auto node = std::make_shared<PlanNode>(group);
  node->schema = part_of(*group.schema, retained);
  for (ExpressionPtr& key : node->columns) key = rebased(key, input.columns);
  node->aggregates.clear();
  for (size_t i = group.columns.size(); i < retained.size(); ++i) {
    columnar::Aggregate aggregate = group.aggregates[retained[i] - group.columns.size()];
    aggregate.argument = rebased(aggregate.argument, input.columns);
    aggregate.filter = rebased(aggregate.filter, input.columns);
    node->aggregates.push_back(std::move(aggregate));
  }
  node->inputs[0] = std::move(input.plan);
  return {node, columns_at(*node->schema, retained, wanted.size())};
}

// An input whose columns are all unused still determines the number of rows.
void keep_one_column(std::vector<bool>& needed) {
  if (!needed.empty() && std::ranges::find(needed, true) == needed.end()) needed[0] = true;
}

PrunedPlan pruned_join(const PlanNode& join, std::vector<bool> wanted) {
  mark_used(wanted, join.condition);
  const auto middle = static_cast<ptrdiff_t>(join.inputs[0]->schema->fields.size());
  std::vector<bool> left_needed(wanted.begin(), wanted.begin() + middle);
  std::vector<bool> right_needed(wanted.begin() + middle, wanted.end());
  for (const streams::JoinKey& key : join.join_keys) {
    mark_used(left_needed, key.left);
    mark_used(right_needed, key.right);
  }
  if (join.temporal) {
    mark_used(left_needed, join.temporal->left_time);
    mark_used(right_needed, join.temporal->right_time);
  }
  keep_one_column(left_needed);
  keep_one_column(right_needed);
  PrunedPlan left = pruned(join.inputs[0], left_needed);
  PrunedPlan right = pruned(join.inputs[1], right_needed);
  std::vector<streams::JoinKey> keys = join.join_keys;
  for (streams::JoinKey& key : keys) {
    key.left = rebased(key.left, left.columns);
    key.right = rebased(key.right, right.columns);
  }
  const size_t before = left.plan->schema->fields.size();
  auto node = std::make_shared<PlanNode>(*joined(left.plan, right.plan, std::move(keys), join.keeps_left, join.keeps_right));
  std::vector<ExpressionPtr> columns;
  for (const ExpressionPtr& column : left.columns)
    columns.push_back(column == nullptr ? nullptr : column_of(*node->schema, *as_column(*column)));
  for (const ExpressionPtr& column : right.columns) {
    columns.push_back(column == nullptr ? nullptr : column_of(*node->schema, before + *as_column(*column)));
  }
  node->condition = rebased(join.condition, columns);
  node->temporal = join.temporal;
  if (node->temporal) {
    node->temporal->left_time = rebased(node->temporal->left_time, left.columns);
    node->temporal->right_time = rebased(node->temporal->right_time, right.columns);
  }
  return {std::move(node), std::move(columns)};
}

// Like pruned(), but the result has no other columns than the wanted ones. They get their names in `named`.
PrunedPlan pruned_exactly(const PlanPtr& plan, const std::vector<bool>& wanted, const Schema& named) {
  const PrunedPlan input = pruned(plan, wanted);
  std::vector<size_t> retained;
  std::vector<ExpressionPtr> columns;
  std::vector<std::string> names;
  for (size_t i = 0; i < wanted.size(); ++i) {
    if (!wanted[i]) continue;
    retained.push_back(i);
    columns.push_back(input.columns[i]);
    names.push_back(named.fields[i].name);
  }
  PlanPtr map = mapped(input.plan, std::move(columns), std::move(names));
  std::vector<ExpressionPtr> places = columns_at(*map->schema, retained, wanted.size());
  return {std::move(map), std::move(places)};
}

// A time filter stores whole rows.
PrunedPlan pruned_time_filter(const PlanNode& filter, std::vector<bool> wanted) {
  mark_used(wanted, filter.valid_from);
  mark_used(wanted, filter.valid_until);
  keep_one_column(wanted);
  PrunedPlan input = pruned_exactly(filter.inputs[0], wanted, *filter.inputs[0]->schema);
  auto node = std::make_shared<PlanNode>(filter);
  node->schema = input.plan->schema;
  node->valid_from = rebased(filter.valid_from, input.columns);
  node->valid_until = rebased(filter.valid_until, input.columns);
  node->inputs[0] = std::move(input.plan);
  return {std::move(node), std::move(input.columns)};
}

// Its input has only the columns that it uses.
PrunedPlan pruned_match(const PlanNode& match) {
  auto node = std::make_shared<PlanNode>(match);
  node->inputs[0] = pruned(match.inputs[0], std::vector(match.inputs[0]->schema->fields.size(), true)).plan;
  return {node, columns_of(*match.schema)};
}

// All inputs keep the same columns.
PrunedPlan pruned_union(const PlanNode& all, std::vector<bool> wanted) {
  keep_one_column(wanted);
  std::vector<PlanPtr> inputs;
  std::vector<ExpressionPtr> columns;
  for (const PlanPtr& input : all.inputs) {
    PrunedPlan one = pruned_exactly(input, wanted, *all.schema);
    if (inputs.empty()) columns = std::move(one.columns);  // a union has the schema of its first input
    inputs.push_back(std::move(one.plan));
  }
  return {union_all(std::move(inputs)), std::move(columns)};
}

PrunedPlan pruned_unnest(const PlanNode& expansion, const std::vector<bool>& wanted) {
  const size_t before = expansion.inputs[0]->schema->fields.size();
  std::vector<bool> needed(wanted.begin(), wanted.begin() + static_cast<ptrdiff_t>(before));
  for (const ExpressionPtr& array : expansion.columns) mark_used(needed, array);
  keep_one_column(needed);
  PrunedPlan input = pruned(expansion.inputs[0], needed);
  std::vector<ExpressionPtr> arrays;
  for (const ExpressionPtr& array : expansion.columns) arrays.push_back(rebased(array, input.columns));
  std::vector<std::string> names;
  for (size_t i = before; i < expansion.schema->fields.size(); ++i) names.push_back(expansion.schema->fields[i].name);
  const size_t first = input.plan->schema->fields.size();
  const size_t added = names.size();
  PlanPtr node =
      unnested(std::move(input.plan), std::move(arrays), std::move(names), expansion.has_ordinal, expansion.keeps_left);
  for (size_t i = 0; i < added; ++i) input.columns.push_back(column_of(*node->schema, first + i));
  return {std::move(node), std::move(input.columns)};
}

PrunedPlan pruned_rank(const PlanNode& rank, const std::vector<bool>& wanted) {
  const size_t before = rank.inputs[0]->schema->fields.size();
  std::vector<bool> needed(wanted.begin(), wanted.begin() + static_cast<ptrdiff_t>(before));
  for (const ExpressionPtr& by : rank.columns) mark_used(needed, by);
  for (const columnar::SortKey& by : rank.order) mark_used(needed, by.value);
  for (const streams::RankFunction& function : rank.ranks) {
    if (function.argument) needed[*function.argument] = true;
    if (function.otherwise) needed[*function.otherwise] = true;
  }
  keep_one_column(needed);
  PrunedPlan input = pruned(rank.inputs[0], needed);
  auto node = std::make_shared<PlanNode>(rank);
  Schema schema = *input.plan->schema;
  const size_t first = schema.fields.size();
  for (size_t i = before; i < rank.schema->fields.size(); ++i) schema.fields.push_back(rank.schema->fields[i]);
  node->schema = std::make_shared<const Schema>(std::move(schema));
  for (ExpressionPtr& by : node->columns) by = rebased(by, input.columns);
  for (columnar::SortKey& by : node->order) by.value = rebased(by.value, input.columns);
  for (streams::RankFunction& function : node->ranks) {
    if (function.argument) function.argument = as_column(*input.columns[*function.argument]);
    if (function.otherwise) function.otherwise = as_column(*input.columns[*function.otherwise]);
    if (function.aggregate && function.argument) function.aggregate->argument = column_of(*node->schema, *function.argument);
  }
  node->inputs[0] = std::move(input.plan);
  for (size_t i = 0; i < rank.ranks.size(); ++i) input.columns.push_back(column_of(*node->schema, first + i));
  return {node, std::move(input.columns)};
}

PrunedPlan pruned(const PlanPtr& plan, const std::vector<bool>& wanted) {
  switch (plan->kind) {
    case Kind::kMap: return pruned_map(*plan, wanted);
    case Kind::kWindow: return pruned_window(*plan, wanted);
    case Kind::kGroup: return pruned_group(*plan, wanted);
    case Kind::kJoin: return pruned_join(*plan, wanted);
    case Kind::kUnion: return pruned_union(*plan, wanted);
    case Kind::kUnnest: return pruned_unnest(*plan, wanted);
    case Kind::kRank: return pruned_rank(*plan, wanted);
    case Kind::kTimeFilter: return pruned_time_filter(*plan, wanted);
    case Kind::kMatch: return pruned_match(*plan);
    case Kind::kSource:
    case Kind::kUpsert:
    case Kind::kView: break;
  }
  return {plan, columns_of(*plan->schema)};
}

// Two consecutive maps can be merged unless an expression would then be computed twice.
bool can_merge(const PlanNode& outer, const PlanNode& inner) {
  if (draws_random_values(outer) || draws_random_values(inner)) return false;
  if (std::ranges::any_of(inner.columns, [](const ExpressionPtr& column) { return has_effect(*column); })) return false;
  const auto is_simple = [](const ExpressionPtr& column) { return as_column(*column) || column->literal() != nullptr; };
  const auto reads_simple = [&](const ExpressionPtr& expression) {
    return expression == nullptr || as_column(*expression) ||
           std::ranges::all_of(columns_read(*expression), [&](size_t i) { return is_simple(inner.columns[i]); });
  };
  return reads_simple(outer.condition) && std::ranges::all_of(outer.columns, reads_simple);
}

PlanPtr merged(const PlanPtr& plan);

PlanPtr merged_map(const PlanNode& map) {
  const PlanPtr input = merged(map.inputs[0]);
  auto node = std::make_shared<PlanNode>(map);
  node->inputs[0] = input;
  if (input->kind == Kind::kMap && can_merge(map, *input)) {
    for (ExpressionPtr& column : node->columns) column = column->substitute(input->columns);
    if (map.condition != nullptr) {
      node->condition = map.condition->substitute(input->columns);
      if (input->condition != nullptr) node->condition = all_of({input->condition, node->condition});
    } else {
      node->condition = input->condition;
    }
    node->inputs[0] = input->inputs[0];
  }
  const PlanPtr& below = node->inputs[0];
  bool is_same = node->condition == nullptr && node->columns.size() == below->schema->fields.size();
  for (size_t i = 0; is_same && i < node->columns.size(); ++i) is_same = as_column(*node->columns[i]) == i;
  if (is_same && *node->schema == *below->schema) return below;
  if (!is_same || below->kind != Kind::kGroup) return node;
  auto renamed = std::make_shared<PlanNode>(*below);
  renamed->schema = node->schema;
  return renamed;
}

// A group reads only the columns that it needs, so a map below it that only selects columns can be removed.
PlanPtr merged_group(const PlanNode& group) {
  auto node = std::make_shared<PlanNode>(group);
  node->inputs[0] = merged(group.inputs[0]);
  const PlanNode& map = *node->inputs[0];
  const auto is_column = [](const ExpressionPtr& column) { return as_column(*column).has_value(); };
  if (map.kind != Kind::kMap || map.condition != nullptr || !std::ranges::all_of(map.columns, is_column)) return node;
  for (ExpressionPtr& key : node->columns) key = rebased(key, map.columns);
  for (columnar::Aggregate& aggregate : node->aggregates) {
    aggregate.argument = rebased(aggregate.argument, map.columns);
    aggregate.filter = rebased(aggregate.filter, map.columns);
  }
  PlanPtr below = map.inputs[0];
  node->inputs[0] = std::move(below);
  return node;
}

PlanPtr merged(const PlanPtr& plan) {
  if (plan->inputs.empty()) return plan;
  if (plan->kind == Kind::kMap) return merged_map(*plan);
  if (plan->kind == Kind::kGroup) return merged_group(*plan);
  auto node = std::make_shared<PlanNode>(*plan);
  for (PlanPtr& input : node->inputs) input = merged(input);
  return node;
}

// Whether the column is window_start or window_end. This is not known for the windows of another materialized view. The bounds
// of a session count only for the group that forms the sessions; `distance` is the number of steps from the group in question.
bool is_window_edge(const PlanNode& plan, size_t column, size_t distance = 0) {
  if (plan.inputs.empty()) return false;
  const PlanNode& input = *plan.inputs[0];
  if (plan.kind == Kind::kWindow) {
    if (column < input.schema->fields.size()) return is_window_edge(input, column, distance + 1);
    return plan.window_kind != PlanNode::WindowKind::kSession || distance == 1;
  }
  if ((plan.kind != Kind::kMap && plan.kind != Kind::kGroup) || column >= plan.columns.size()) return false;
  const std::optional<size_t> below = as_column(*plan.columns[column]);
  return below && is_window_edge(input, *below, distance + 1);
}

PlanPtr with_window_keys(const PlanPtr& plan) {
  if (plan->inputs.empty()) return plan;
  auto node = std::make_shared<PlanNode>(*plan);
  for (PlanPtr& input : node->inputs) input = with_window_keys(input);
  node->window_key.reset();
  for (size_t i = 0; node->kind == Kind::kGroup && !node->window_key && i < node->columns.size(); ++i) {
    if (is_window_edge(*node, i)) node->window_key = i;
  }
  return node;
}

}  // namespace

PlanPtr simplified(const PlanPtr& plan) {
  const PrunedPlan all = pruned(with_join_order(plan), std::vector<bool>(plan->schema->fields.size(), true));
  return with_window_keys(merged(all.plan));
}

}  // namespace weir::sql
