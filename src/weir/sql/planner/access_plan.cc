#include "weir/sql/planner/access_plan.h"

#include <algorithm>
#include <utility>

#include "weir/columnar/expression/conjuncts.h"
#include "weir/columnar/expression/membership.h"
#include "weir/sql/optimizer/steps.h"
#include "weir/sql/planner/columns.h"
#include "weir/streams/source/source_columns.h"
#include "weir/streams/step_method.h"

namespace weir::sql {
namespace {

// With more readers, joins do not restrict them: ordering the readers takes quadratic time.
constexpr size_t kJoinedReadersMax = 32;

// The leaf whose stored rows are the rows of `step`, or null.
const PlanNode* stored_leaf_of(const PlanNode& step) {
  if (step.kind == PlanNode::Kind::kUpsert && step.inputs[0]->inputs.empty()) return step.inputs[0].get();
  return step.kind == PlanNode::Kind::kView && !step.name.empty() ? &step : nullptr;
}

size_t count_stored_readers(const PlanNode& step) {
  size_t count = stored_leaf_of(step) != nullptr ? 1 : 0;
  for (const PlanPtr& input : step.inputs) count += count_stored_readers(*input);
  return count;
}

// False for a group that computes the bounds of its windows itself.
bool is_plain_group_step(const PlanNode& step) {
  return step.kind == PlanNode::Kind::kGroup && (step.method == nullptr || step.method->windowed_group() == nullptr);
}

// Whether fewer input rows can only remove rows from the result.
bool is_monotonic_plan(const PlanNode& step) {
  using enum PlanNode::Kind;
  if (step.inputs.empty() || step.kind == kUpsert) return true;
  const bool is_distinct = step.kind == kGroup && step.aggregates.empty();
  return (step.kind == kMap || step.kind == kUnion || step.kind == kUnnest || is_distinct ||
          (step.kind == kJoin && !step.keeps_left && !step.keeps_right && !step.temporal)) &&
         std::ranges::all_of(step.inputs, [](const PlanPtr& input) { return is_monotonic_plan(*input); });
}

// A group that is not needed may be read in part. Its wrong result is discarded later, but must not cause an error before.
bool may_fail_on_partial_input(const PlanNode& step) {
  std::vector<ExpressionPtr> all = step.columns;
  all.push_back(step.condition);
  for (const streams::JoinKey& key : step.join_keys) all.insert(all.end(), {key.left, key.right});
  for (const columnar::Aggregate& aggregate : step.aggregates) all.insert(all.end(), {aggregate.argument, aggregate.filter});
  for (const columnar::SortKey& key : step.order) all.push_back(key.value);
  return std::ranges::any_of(all, [](const ExpressionPtr& one) { return one && one->can_fail() && !as_key_column(*one); }) &&
         !std::ranges::all_of(step.inputs, [](const PlanPtr& input) { return is_monotonic_plan(*input); });
}

// `expression` in terms of the input of a step with these columns; null if it becomes too large or is not repeatable.
ExpressionPtr inline_step_columns(const ExpressionPtr& expression, const std::vector<ExpressionPtr>& columns) {
  constexpr uint64_t kGrowthMax = 1000;
  const ExpressionPtr inlined = expression->substitute(columns);
  const bool is_small =
      inlined->size() <= expression->size() + kGrowthMax && inlined->depth() < columnar::kExpressionDepthMax / 4;
  return is_small && is_repeatable(*inlined) ? inlined : nullptr;
}

// Replaces `column`, the only one that `expression` reads.
ExpressionPtr replace_only_column(const ExpressionPtr& expression, size_t column, const ExpressionPtr& by) {
  return expression->substitute(std::vector(column + 1, by));
}

KeyCondition both_key_conditions(KeyCondition a, KeyCondition b) {
  std::vector<KeyCondition> operands(2);
  operands[0] = std::move(a);
  operands[1] = std::move(b);
  return combine_key_conditions(KeyCondition::Kind::kAnd, std::move(operands));
}

using KeyColumnMap = FunctionRef<std::optional<KeyColumn>(size_t)>;

// Keeps the leading columns of the order that `column_for` finds.
std::optional<AccessPlan::Limit> limit_with_columns(std::optional<AccessPlan::Limit> limit, KeyColumnMap column_for) {
  if (!limit) return limit;
  for (size_t i = 0; i < limit->order.size(); ++i) {
    if (const std::optional<KeyColumn> column = column_for(limit->order[i].column)) {
      limit->order[i].column = column->index;
    } else {
      limit->order.resize(i);
      limit->has_ties = true;
    }
  }
  return limit;
}

std::optional<KeyColumn> as_uncast_column(const ExpressionPtr& value) {
  return value->operands().empty() ? as_key_column(*value) : std::nullopt;
}

bool is_min_or_max(const columnar::Aggregate& aggregate) {
  return aggregate.kind == columnar::AggregateKind::kMin || aggregate.kind == columnar::AggregateKind::kMax;
}

uint64_t rows_up_to_limit(uint64_t offset, uint64_t limit) { return offset + std::min(limit, UINT64_MAX - offset); }

// Moves the description of the needed rows from the root of the plan to its leaves.
class AccessPlanner {
 public:
  using Needed = AccessPlan::Reader;

  AccessPlanner(const PlanNode& root, AccessPlan& plan)
      : root_(root), plan_(plan), uses_joins_(count_stored_readers(root) <= kJoinedReadersMax) {}

  void visit(const PlanNode& step, Needed needed) {
    using enum PlanNode::Kind;
    if (step.kind == kSource) plan_.scans.push_back({step.name, needed});
    if (step.kind == kUpsert && stored_leaf_of(step) != nullptr) plan_.scans.push_back({step.inputs[0]->name, {}});
    if (const PlanNode* const stored = stored_leaf_of(step)) return add_reader(*stored, std::move(needed));
    if (step.inputs.empty()) return;
    const bool may_fail = may_fail_on_partial_input(step);
    if (may_fail) needed.condition = {};
    if (step.kind == kJoin && !step.temporal) return visit_join(step, needed, may_fail);
    if (step.kind == kJoin && !step.keeps_right) {
      visit(*step.inputs[0], {.condition = on_input(needed.condition, step, 0)});
      return visit(*step.inputs[1], {});
    }
    if (step.kind == kMap && step.method == nullptr) {
      needed = below_map(step, std::move(needed));
      if (may_fail && step.condition != nullptr && step.condition->can_fail()) needed.condition = {};
    } else if (step.kind == kGroup) {
      needed = below_group(step, needed);
    } else if (step.kind == kWindow && step.window_kind != PlanNode::WindowKind::kSession) {
      needed = below_window(step, needed);
    } else if (step.kind == kRank) {
      needed = below_rank(step, needed);
    } else if (step.kind == kUnnest) {
      needed = {.condition = on_input(needed.condition, step, 0)};
    } else if (step.kind != kUnion) {
      needed = {};
    }
    for (const PlanPtr& input : step.inputs) visit(*input, needed);
  }

 private:
  // The search for the origin of the values that `target` must equal.
  struct Origin {
    KeyColumn target;
    ExpressionPtr value;    // over the current step
    ExpressionPtr element;  // as in AccessPlan::JoinKey
    size_t first_reader;    // below the current step
  };

  static size_t width_of(const PlanNode& step, size_t input) { return step.inputs[input]->schema->fields.size(); }

  // For a step whose columns begin with those of its inputs.
  static std::optional<KeyColumn> input_column(const PlanNode& step, size_t input, size_t column) {
    const size_t first = input == 0 ? 0 : width_of(step, 0);
    return column >= first && column - first < width_of(step, input) ? std::optional(KeyColumn{column - first}) : std::nullopt;
  }
  static KeyCondition on_input(const KeyCondition& condition, const PlanNode& step, size_t input) {
    return with_key_columns(condition, [&](size_t column) { return input_column(step, input, column); });
  }

  static Needed below_map(const PlanNode& map, Needed needed) {
    needed.condition = both_key_conditions(
        key_condition_of(map.condition),
        with_key_columns(needed.condition, [&](size_t column) { return as_key_column(*map.columns[column]); }));
    needed.limit = limit_with_columns(needed.limit, [&](size_t column) { return as_uncast_column(map.columns[column]); });
    for (ExpressionPtr& filter : needed.filters) filter = inline_step_columns(filter, map.columns);
    if (map.condition != nullptr)
      needed.filters.insert(needed.filters.begin(), is_repeatable(*map.condition) ? map.condition : nullptr);
    if (std::erase(needed.filters, nullptr) > 0) needed.limit.reset();
    return needed;
  }

  static Needed below_group(const PlanNode& group, const Needed& needed) {
    const auto key_of = [&](size_t column) {
      return column < group.columns.size() ? as_key_column(*group.columns[column]) : std::nullopt;
    };
    if (!group.columns.empty()) return {.condition = with_key_columns(needed.condition, key_of)};
    if (group.aggregates.size() != 1 || !is_min_or_max(group.aggregates[0]) || group.aggregates[0].filter != nullptr) return {};
    const columnar::Aggregate& extreme = group.aggregates[0];
    const std::optional<KeyColumn> column = as_uncast_column(extreme.argument);
    if (!column) return {};
    const bool is_max = extreme.kind == columnar::AggregateKind::kMax;
    const ExpressionPtr has_value = checked_call("is not null", {extreme.argument});
    return {.condition = key_condition_of(has_value),
            .filters = {has_value},
            .limit = AccessPlan::Limit{.order = {{column->index, {is_max, is_max}}}, .count = 1}};
  }

  static Needed below_window(const PlanNode& window, const Needed& needed) {
    constexpr int64_t kOffsetChangeMaxUs = int64_t{24} * 3600 * 1'000'000;
    const KeyColumn bound{window.time_column, window.window_us + (window.time_zone.empty() ? 0 : kOffsetChangeMaxUs)};
    const auto column_for = [&](size_t column) { return std::optional(input_column(window, 0, column).value_or(bound)); };
    return {.condition = with_key_columns(needed.condition, column_for)};
  }

  static Needed below_rank(const PlanNode& rank, const Needed& needed) {
    Needed below{.condition = with_key_columns(needed.condition, [&](size_t column) {
                   const auto is_same = [&](const ExpressionPtr& key) { return as_column(*key) == column; };
                   return std::ranges::any_of(rank.columns, is_same) ? std::optional(KeyColumn{column}) : std::nullopt;
                 })};
    if (!rank.first || !rank.columns.empty() || !rank.ranks.empty()) return below;
    AccessPlan::Limit limit{.order = {}, .count = rows_up_to_limit(rank.skipped, *rank.first)};
    for (const columnar::SortKey& key : rank.order) limit.order.push_back({limit.order.size(), key.order});
    below.limit = limit_with_columns(std::move(limit), [&](size_t key) { return as_uncast_column(rank.order[key].value); });
    return below;
  }

  void visit_join(const PlanNode& join, const Needed& needed, bool may_fail) {
    const size_t first_reader = plan_.readers.size();
    for (size_t input = 0; input < 2; ++input) {
      const bool is_preserved = input == 0 ? join.keeps_left : join.keeps_right;
      const bool is_nullable = input == 0 ? join.keeps_right : join.keeps_left;
      Needed below;
      if (!is_nullable) below.condition = on_input(needed.condition, join, input);
      if (!is_preserved && (!may_fail || is_monotonic_plan(*join.inputs[input])))
        below.condition = both_key_conditions(std::move(below.condition), matching_rows(join, input, first_reader));
      // Each row of this input yields at least one row.
      if (is_preserved && !is_nullable && needed.filters.empty())
        below.limit = limit_with_columns(needed.limit, [&](size_t column) { return input_column(join, input, column); });
      visit(*join.inputs[input], std::move(below));
    }
  }

  // A condition for the rows of one input that have a match in the other.
  KeyCondition matching_rows(const PlanNode& join, size_t input, size_t first_reader) {
    std::vector<KeyCondition> all{on_input(key_condition_of(join.condition), join, input)};
    if (!uses_joins_) return all.front();
    const PlanNode& other = *join.inputs[1 - input];
    const size_t other_reader = first_reader + (input == 0 ? count_stored_readers(*join.inputs[0]) : 0);
    for (const streams::JoinKey& key : join.join_keys) {
      const std::optional<KeyColumn> column = as_key_column(input == 0 ? *key.left : *key.right);
      if (!column) continue;
      std::vector<KeyCondition> any{trace(other, {*column, input == 0 ? key.right : key.left, nullptr, other_reader})};
      if (key.nulls_equal) any.push_back({.kind = KeyCondition::Kind::kNull, .column = *column});
      all.push_back(combine_key_conditions(KeyCondition::Kind::kOr, std::move(any)));
    }
    for (const ExpressionPtr& condition : conjuncts_of(join.condition)) {
      const std::optional<columnar::AnyEqual> any = as_any_equal(*condition);
      if (!any) continue;
      const std::optional<KeyColumn> column = as_key_column(*any->value);
      const std::optional<KeyColumn> array = as_key_column(*any->array);
      if (column && array && input_column(join, 1 - input, array->index))
        all.push_back(on_input(trace(join, {*column, any->array, any->element, first_reader}), join, input));
    }
    return combine_key_conditions(KeyCondition::Kind::kAnd, std::move(all));
  }

  KeyCondition trace(const PlanNode& step, Origin origin) {
    using enum KeyCondition::Kind;
    if (origin.value == nullptr || !is_repeatable(*origin.value)) return {};
    if (columns_read(*origin.value).empty())
      return {
          .kind = origin.element ? kArray : kEqual, .column = origin.target, .value = origin.value, .element = origin.element};
    if (stored_leaf_of(step) != nullptr) {
      plan_.join_keys.push_back({origin.first_reader, origin.value, origin.element});
      return {.kind = kJoin, .column = origin.target, .join_key = plan_.join_keys.size() - 1};
    }
    if (step.kind == PlanNode::Kind::kMap && step.method == nullptr) {
      origin.value = inline_step_columns(origin.value, step.columns);
      return trace(*step.inputs[0], origin);
    }
    if (step.kind != PlanNode::Kind::kUnion) return trace_column(step, std::move(origin));
    std::vector<KeyCondition> any;
    for (const PlanPtr& input : step.inputs) {
      any.push_back(trace(*input, origin));
      origin.first_reader += count_stored_readers(*input);
    }
    return combine_key_conditions(kOr, std::move(any));
  }

  // These steps may produce NULLs, which an arbitrary expression could turn into other values.
  KeyCondition trace_column(const PlanNode& step, Origin origin) {
    using enum PlanNode::Kind;
    const std::optional<KeyColumn> found = as_key_column(*origin.value);
    if (!found || step.temporal) return {};
    const size_t column = found->index;
    if (is_plain_group_step(step)) {
      const size_t keys = step.columns.size();
      if (column >= keys && !is_min_or_max(step.aggregates[column - keys])) return {};
      const ExpressionPtr& below = column < keys ? step.columns[column] : step.aggregates[column - keys].argument;
      origin.value = replace_only_column(origin.value, column, below);
      return trace(*step.inputs[0], origin);
    }
    if (step.kind != kJoin && step.kind != kRank && step.kind != kUnnest) return {};
    if (column < width_of(step, 0)) return trace(*step.inputs[0], origin);
    const size_t added = column - width_of(step, 0);
    if (step.kind == kJoin) {
      origin.value = replace_only_column(origin.value, column, column_of(*step.inputs[1]->schema, added));
      origin.first_reader += count_stored_readers(*step.inputs[0]);
      return trace(*step.inputs[1], origin);
    }
    if (step.kind != kUnnest || added >= step.columns.size() || origin.element != nullptr) return {};
    origin.element = replace_only_column(origin.value, column, make_column(0, step.schema->fields[column].type, "element"));
    origin.value = step.columns[added];
    return trace(*step.inputs[0], origin);
  }

  void add_reader(const PlanNode& stored, Needed reader) {
    std::vector<AccessPlan::Relation>& relations = plan_.relations;
    reader.relation =
        static_cast<size_t>(std::ranges::find(relations, stored.name, &AccessPlan::Relation::name) - relations.begin());
    if (reader.relation == relations.size())
      relations.push_back({stored.name, stored.schema, streams::columns_read(root_, stored.name)});
    ++relations[reader.relation].readers;
    add_join_key_user(reader.condition);
    plan_.readers.push_back(std::move(reader));
  }

  void add_join_key_user(const KeyCondition& condition) {
    if (condition.kind == KeyCondition::Kind::kJoin) plan_.join_keys[condition.join_key].users.push_back(plan_.readers.size());
    for (const KeyCondition& operand : condition.operands) add_join_key_user(operand);
  }

  const PlanNode& root_;
  AccessPlan& plan_;
  bool uses_joins_;
};

}  // namespace

AccessPlan plan_access(const SelectRows& query) {
  AccessPlan::Reader needed{.prefers_key_order = !query.is_ordered};
  if (query.limit) {
    needed.limit = {.order = query.is_ordered ? query.order : std::vector<SelectRows::Order>(),
                    .count = rows_up_to_limit(query.offset, *query.limit)};
  }
  AccessPlan plan;
  AccessPlanner(*query.plan, plan).visit(*query.plan, std::move(needed));
  // Later readers of a relation skip the intervals of earlier ones, which must therefore be read to their ends.
  for (AccessPlan::Reader& reader : plan.readers) {
    if (plan.relations[reader.relation].readers > 1) reader.limit.reset();
  }
  return plan;
}

}  // namespace weir::sql
