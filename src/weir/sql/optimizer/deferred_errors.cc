#include "weir/sql/optimizer/deferred_errors.h"

#include <algorithm>
#include <array>
#include <memory>
#include <set>
#include <utility>

#include <fmt/core.h>

#include "weir/columnar/expression/aggregate_extension.h"
#include "weir/columnar/expression/conjuncts.h"
#include "weir/columnar/expression/failure.h"
#include "weir/columnar/expression/special_form.h"
#include "weir/sql/optimizer/failing_rows.h"
#include "weir/sql/planner/columns.h"
#include "weir/sql/planner/key_condition.h"
#include "weir/sql/planner/planning_budget.h"
#include "weir/streams/row_pattern.h"

namespace weir::sql {
namespace {

using FailingPair = std::array<FailingRows, 2>;

// Leaves room for the expressions that are added around it.
constexpr uint32_t kDeferredDepthMax = columnar::kExpressionDepthMax - 20;
constexpr auto kFailingClauseHint = "compute it in a materialized view, or apply arithmetic, casts and functions to its result";

ExpressionPtr true_value() { return columnar::make_literal({{columnar::TypeKind::kBoolean}, true}); }
ExpressionPtr has_a_value(const ExpressionPtr& value) { return checked_call("is not null", {value}); }

// A sum of integers has a wider type.
bool can_overflow(const columnar::Aggregate& aggregate) {
  using enum columnar::AggregateKind;
  using enum columnar::AggregateExtension::Function;
  if (aggregate.kind == kSum || aggregate.kind == kAverage) return !columnar::is_integer(aggregate.argument->type().kind);
  return aggregate.kind == kExtended &&
         (aggregate.extension->function == kVariance || aggregate.extension->function == kPairStatistic);
}

// What a step evaluates. The bounds of a time filter fail only at the end of the calendar.
struct StepOperations {
  explicit StepOperations(const PlanNode& step) : expressions(step.columns) {
    expressions.push_back(step.condition);
    for (const streams::JoinKey& key : step.join_keys) expressions.insert(expressions.end(), {key.left, key.right});
    if (step.temporal) expressions.insert(expressions.end(), {step.temporal->left_time, step.temporal->right_time});
    for (const columnar::SortKey& key : step.order) expressions.push_back(key.value);
    for (const columnar::Aggregate& aggregate : step.aggregates) add(aggregate);
    for (const streams::RankFunction& function : step.ranks) {
      if (function.aggregate) add(*function.aggregate);
    }
    if (step.pattern != nullptr) {
      add(step.pattern->results);
      for (const streams::PatternVariable& variable : step.pattern->variables) {
        expressions.push_back(variable.condition);
        add(variable.values);
      }
    }
    std::erase(expressions, nullptr);
  }
  void add(const columnar::Aggregate& aggregate) {
    expressions.insert(expressions.end(), {aggregate.argument, aggregate.filter});
    has_overflow = has_overflow || can_overflow(aggregate);
  }
  void add(const std::vector<streams::PatternValue>& values) {
    for (const streams::PatternValue& value : values)
      value.aggregate ? add(*value.aggregate) : expressions.push_back(value.argument);
  }
  bool can_fail() const { return has_overflow || std::ranges::any_of(expressions, &columnar::Expression::can_fail); }

  std::vector<ExpressionPtr> expressions;
  bool has_overflow = false;
};

FailingRows deferred_map(const PlanNode& step, const FailingRows& input) {
  const FailingValue condition = input.condition_of(step.condition);
  FailingRows rows{.plan = input.plan, .row_failure = first_failure({input.row_failure, condition.failure})};
  rows.condition = condition.value;
  for (const ExpressionPtr& column : step.columns) rows.columns.push_back(input.value_of(column));
  return rows;
}

// The failure is unnested as a further array, so a row whose arrays have failed yields a row.
FailingRows deferred_unnest(const PlanNode& step, FailingRows input) {
  const size_t width = input.columns.size();
  std::vector<ExpressionPtr> failures;
  for (const ExpressionPtr& array : step.columns) failures.push_back(input.value_of(array).failure);
  input.columns.push_back({true_value(), first_failure(std::move(failures))});
  input = input.computed(*step.inputs[0]->schema);
  const ExpressionPtr failure = input.columns.back().failure;
  input.columns.pop_back();
  std::vector<ExpressionPtr> arrays;
  for (const ExpressionPtr& array : step.columns) arrays.push_back(input.value_of(array).value);
  if (failure != nullptr) arrays.push_back(failure_where(has_a_value(failure), checked_call("array", {failure})));
  const size_t first = input.plan->schema->fields.size();
  std::vector<std::string> names;
  while (names.size() < arrays.size() + (step.has_ordinal ? 1 : 0)) names.push_back(added_column_name(first + names.size()));
  input.plan = unnested(input.plan, std::move(arrays), std::move(names), step.has_ordinal, step.keeps_left);
  const std::vector<ExpressionPtr> all = columns_of(*input.plan->schema);
  for (size_t i = 0; width + i < step.schema->fields.size(); ++i)
    input.columns.push_back({i < step.columns.size() ? all[first + i] : all.back(), failure});
  input.row_failure = first_failure({input.row_failure, failure});
  return input;
}

columnar::Aggregate any_failure(const ExpressionPtr& failure, ExpressionPtr filter = nullptr) {
  return must_succeed(columnar::make_aggregate("min", failure, false, std::move(filter)));
}

// The rows whose key has failed form groups of their own.
FailingRows deferred_group(const PlanNode& step, const FailingRows& input) {
  FailingRows rows{.plan = {}};
  std::vector<std::string> names;
  const auto next_column = [&](const columnar::Type& type) {
    names.push_back(added_column_name(names.size()));
    return columnar::make_column(names.size() - 1, type, names.back());
  };
  std::vector<ExpressionPtr> keys;
  const auto add_key = [&](const ExpressionPtr& key) { return key ? next_column(keys.emplace_back(key)->type()) : nullptr; };
  std::vector<ExpressionPtr> key_failures;
  for (const ExpressionPtr& column : step.columns) {
    const FailingValue key = input.value_of(column);
    rows.columns.push_back({add_key(key.value), add_key(key.failure)});
    key_failures.push_back(rows.columns.back().failure);
  }
  const ExpressionPtr key_failure = first_failure(std::move(key_failures));
  std::vector<columnar::Aggregate> aggregates;
  const auto add = [&](columnar::Aggregate one) { return next_column(aggregates.emplace_back(std::move(one)).type); };
  for (columnar::Aggregate aggregate : step.aggregates) {
    const FailingValue filter = input.condition_of(aggregate.filter);
    aggregate.filter = filter.value;
    ExpressionPtr failure = first_failure({input.row_failure, filter.failure});
    if (aggregate.argument != nullptr) {
      const FailingValue argument = input.value_of(aggregate.argument);
      aggregate.argument = argument.value;
      failure = first_failure({argument.failure, failure_where(has_a_value(argument.value), failure)});
    }
    if (failure != nullptr) failure = add(any_failure(failure, filter.value));
    const ExpressionPtr overflow = can_overflow(aggregate) ? add(columnar::make_aggregate_failure(aggregate)) : nullptr;
    rows.columns.push_back({add(overflow != nullptr ? columnar::make_aggregate_or_null(aggregate) : aggregate),
                            first_failure({key_failure, failure, overflow})});
  }
  if (!keys.empty() && input.row_failure != nullptr) {
    const ExpressionPtr have_all_failed =
        add(must_succeed(columnar::make_aggregate("bool_and", has_a_value(input.row_failure), false, nullptr)));
    rows.row_failure = failure_where(have_all_failed, add(any_failure(input.row_failure)));
  }
  rows.row_failure = first_failure({key_failure, rows.row_failure});
  rows.plan = grouped(input.plan, std::move(keys), std::move(aggregates), std::move(names));
  return rows;
}

streams::RankFunction with_window_aggregate(streams::RankFunction function, columnar::Aggregate aggregate) {
  function.kind = streams::RankFunction::Kind::kAggregate;
  function.type = aggregate.type;
  function.name = aggregate.text();
  function.aggregate = std::move(aggregate);
  return function;
}

// Appends a window function to the plan of `rows`, or several, and returns their columns.
std::vector<ExpressionPtr> add_window_functions(FailingRows& rows, const std::vector<ExpressionPtr>& partition,
                                                std::vector<columnar::SortKey> order,
                                                std::vector<streams::RankFunction> functions) {
  const size_t first = rows.plan->schema->fields.size();
  std::vector<std::string> names;
  while (names.size() < functions.size()) names.push_back(added_column_name(first + names.size()));
  rows.plan = ranked(rows.plan, partition, std::move(order), std::move(functions), std::move(names));
  const std::vector<ExpressionPtr> all = columns_of(*rows.plan->schema);
  return {all.begin() + static_cast<ptrdiff_t>(first), all.end()};
}

ExpressionPtr is_within_limit(const PlanNode& step, const ExpressionPtr& number) {
  constexpr uint64_t kRowsMax = INT64_MAX / 2;
  const auto compare = [&](std::string_view sign, uint64_t bound) {
    return checked_call(sign, {number, columnar::make_literal({number->type(), static_cast<int64_t>(bound)})});
  };
  const uint64_t skipped = std::min(step.skipped, kRowsMax);
  return all_of({compare(">", skipped), compare("<=", skipped + std::min(step.first.value_or(kRowsMax), kRowsMax))});
}

// A failure in one row of a partition is one of all its window functions. With a limit, each of its rows may then be within that.
FailingRows deferred_rank(const PlanNode& step, FailingRows rows) {
  std::vector<ExpressionPtr> failures{rows.row_failure};
  for (const ExpressionPtr& key : step.columns) failures.push_back(rows.value_of(key).failure);
  for (const columnar::SortKey& key : step.order) failures.push_back(rows.value_of(key.value).failure);
  for (const streams::RankFunction& function : step.ranks) {
    for (const std::optional<size_t>& column : {function.argument, function.otherwise})
      failures.push_back(column ? rows.columns[*column].failure : nullptr);
  }
  rows.columns.push_back({true_value(), first_failure(std::move(failures))});
  rows = rows.computed(*step.inputs[0]->schema);
  ExpressionPtr failure = rows.columns.back().failure;
  rows.columns.pop_back();
  std::vector<ExpressionPtr> partition;
  for (const ExpressionPtr& key : step.columns) {
    const FailingValue part = rows.value_of(key);
    partition.insert(partition.end(), {part.value, part.failure});
  }
  std::erase(partition, nullptr);
  std::vector<columnar::SortKey> order = step.order;
  for (columnar::SortKey& key : order) key.value = rows.value_of(key.value).value;
  if (failure != nullptr) {
    const streams::RankFunction of_partition = with_window_aggregate({.argument = as_column(*failure)}, any_failure(failure));
    failure = add_window_functions(rows, partition, {}, {of_partition}).front();
  }
  if (step.ranks.empty() && failure == nullptr) {
    rows.plan = top_n(rows.plan, std::move(partition), std::move(order), step.skipped, step.first);
    return rows;
  }
  if (step.ranks.empty()) {
    const streams::RankFunction numbering{.type = {columnar::TypeKind::kBigint}, .name = "row_number()"};
    const ExpressionPtr number = add_window_functions(rows, partition, std::move(order), {numbering}).front();
    rows.condition = checked_call("or", {is_within_limit(step, number), has_a_value(failure)});
    rows.row_failure = failure;
    return rows;
  }
  // A limit beside window functions comes from a condition, which the step above still has.
  std::vector<streams::RankFunction> functions = step.ranks;
  std::vector<std::optional<size_t>> overflows(functions.size());
  for (size_t i = 0; i < step.ranks.size(); ++i) {
    const streams::RankFunction& function = step.ranks[i];
    if (!function.aggregate || !can_overflow(*function.aggregate)) continue;
    overflows[i] = functions.size();
    functions[i] = with_window_aggregate(function, columnar::make_aggregate_or_null(*function.aggregate));
    functions.push_back(with_window_aggregate(function, columnar::make_aggregate_failure(*function.aggregate)));
  }
  const std::vector<ExpressionPtr> results = add_window_functions(rows, partition, std::move(order), std::move(functions));
  for (size_t i = 0; i < overflows.size(); ++i) {
    const std::optional<size_t>& overflow = overflows[i];
    rows.columns.push_back({results[i], first_failure({failure, overflow ? results[*overflow] : nullptr})});
  }
  return rows;
}

// The keys of `join` read the plans of `sides`, and its condition reads its own columns. The result has two further columns,
// whose failures leave open whether the left row has this match, and whether the right row has it.
FailingRows failing_pairs(const PlanNode& join, const FailingPair& sides) {
  const bool is_outer = join.keeps_left || join.keeps_right;
  std::array<PlanPtr, 2> plans{sides[0].plan, sides[1].plan};
  for (PlanPtr& plan : plans) {
    if (is_outer) plan = extended(plan, {true_value()}, {"?is present?"});
  }
  const size_t middle = plans[0]->schema->fields.size();
  const auto node = std::make_shared<PlanNode>(*joined(plans[0], plans[1], join.join_keys, join.keeps_left, join.keeps_right));
  node->temporal = join.temporal;
  const FailingRows left = sides[0].moved_to(node, 0);
  const FailingRows right = sides[1].moved_to(node, middle);
  FailingRows rows{.plan = node, .columns = left.columns};
  rows.columns.append_range(right.columns);
  auto [condition, failure] = rows.condition_of(join.condition);
  node->condition = condition;
  const std::vector<ExpressionPtr> all = columns_of(*node->schema);
  if (is_outer) failure = failure_where(all_of({all[middle - 1], all.back()}), failure);
  rows.row_failure = first_failure({left.row_failure, right.row_failure, failure});
  for (const FailingRows* const other : {&right, &left})
    rows.columns.push_back({true_value(), first_failure({other->row_failure, failure})});
  return rows;
}

// Like failing_pairs(), for the rows of one side that may match any row of the other.
FailingRows with_unknown_match(const PlanNode& join, size_t side, const FailingRows& failed) {
  FailingRows rows = failed.computed(*join.inputs[side]->schema);
  std::vector<FailingValue> unknown;
  for (const columnar::Field& field : join.inputs[1 - side]->schema->fields)
    unknown.push_back({columnar::make_literal({field.type, {}}), rows.row_failure});
  rows.columns.insert_range(side == 0 ? rows.columns.end() : rows.columns.begin(), unknown);
  rows.columns.insert(rows.columns.end(), 2, {true_value(), rows.row_failure});
  return rows;
}

// If an error leaves a match open, an outer join may also have the row without a match. `pairs` are from failing_pairs().
FailingRows with_possible_unmatched_rows(const PlanNode& join, FailingRows pairs) {
  const size_t width = join.schema->fields.size();
  const std::array<ExpressionPtr, 2> failures{pairs.columns[width].failure, pairs.columns[width + 1].failure};
  pairs.columns.resize(width);
  std::vector<FailingRows> parts{pairs};
  for (size_t side = 0; side < 2; ++side) {
    if (failures[side] == nullptr || !(side == 0 ? join.keeps_left : join.keeps_right)) continue;
    FailingRows& unmatched = parts.emplace_back(pairs);
    unmatched.condition = has_a_value(failures[side]);
    unmatched.row_failure = failures[side];
    for (size_t i = 0; i < width; ++i) {
      const bool is_left = i < join.inputs[0]->schema->fields.size();
      if (is_left != (side == 0)) unmatched.columns[i] = {columnar::make_literal({join.schema->fields[i].type, {}})};
    }
  }
  return union_of_failing_rows(std::move(parts), *join.schema);
}

// For each branch of `plan`, the columns of domains (clause_subquery.cc) that `value` is a copy of, the nearest first. A domain
// is the input of a join. So are the distinct results of EXISTS, but only the key that attaches them reads their columns.
using Domains = std::set<std::vector<std::string>>;
Domains domains_of(const PlanNode& plan, const ExpressionPtr& value, bool is_joined, std::vector<std::string> above = {}) {
  using enum PlanNode::Kind;
  const std::optional<size_t> column = as_column(*value);
  if (!column || plan.inputs.empty() || plan.kind == kMatch) return {above};
  if (plan.kind == kMap) return domains_of(*plan.inputs[0], plan.columns[*column], is_joined, above);
  if (plan.kind == kGroup) {
    const auto is_outer = [](const columnar::Field& field) { return field.name.starts_with("outer "); };
    if (is_joined && std::ranges::all_of(plan.schema->fields, is_outer)) above.push_back(plan.schema->fields[*column].name);
    return *column < plan.columns.size() ? domains_of(*plan.inputs[0], plan.columns[*column], false, above) : Domains{above};
  }
  Domains all;
  size_t first = 0;
  for (const PlanPtr& input : plan.inputs) {
    if (*column >= first && *column - first < input->schema->fields.size())
      all.merge(domains_of(*input, column_of(*input->schema, *column - first), plan.kind == kJoin, above));
    if (plan.kind == kJoin) first += input->schema->fields.size();
  }
  return all.empty() ? Domains{above} : all;
}

// A key may pair a correlated subquery with its own outer value, whose error concerns only that outer row. But where the domain
// was removed (decorrelate.h), an inner value takes its place, whose error concerns any outer row.
enum class RightValue : uint8_t { kSame, kOther, kMixed };
RightValue right_value_of(const PlanNode& join, const streams::JoinKey& key, bool can_left_fail) {
  const Domains left = domains_of(*join.inputs[0], key.left, true);
  Domains right = domains_of(*join.inputs[1], key.right, false);
  const bool has_other = right.erase(Domains::value_type()) > 0;
  for (const std::vector<std::string>& path : right) {
    if (!left.contains(path) && !left.contains(std::vector(path.begin() + 1, path.end()))) return RightValue::kMixed;
  }
  if (right.empty() || !can_left_fail) return RightValue::kOther;
  return has_other ? RightValue::kMixed : RightValue::kSame;
}

// The keys of a join, over the plans of its sides.
struct FailingJoinKeys {
  FailingJoinKeys(const PlanNode& join, const FailingPair& sides) : conditions(columnar::conjuncts_of(join.condition)) {
    std::vector<ExpressionPtr> right_columns = columns_of(*join.schema);
    right_columns.erase(right_columns.begin(), right_columns.begin() + std::ssize(join.inputs[0]->schema->fields));
    for (const streams::JoinKey& key : join.join_keys) {
      const FailingValue left = sides[0].value_of(key.left);
      const FailingValue right = sides[1].value_of(key.right);
      all.push_back({left.value, right.value, key.nulls_equal});
      const RightValue kind =
          key.nulls_equal && right.failure != nullptr ? right_value_of(join, key, left.failure != nullptr) : RightValue::kOther;
      is_mixed = is_mixed || kind == RightValue::kMixed;
      if (kind == RightValue::kSame || (left.failure == nullptr && right.failure == nullptr)) {
        safe.push_back(all.back());
        if (kind == RightValue::kSame) safe.push_back(all.emplace_back(left.failure, right.failure, true));
        is_selective = is_selective || (!columns_read(*key.left).empty() && !columns_read(*key.right).empty());
        continue;
      }
      failures[0].push_back(left.failure);
      failures[1].push_back(right.failure);
      conditions.push_back(
          checked_call(key.nulls_equal ? "is not distinct from" : "=", {key.left, key.right->substitute(right_columns)}));
    }
  }

  std::vector<streams::JoinKey> all;
  std::vector<streams::JoinKey> safe;
  bool is_mixed = false;                               // one is RightValue::kMixed
  bool is_selective = false;                           // one of `safe` compares columns of both sides
  std::vector<ExpressionPtr> conditions;               // that of the join, and the other keys; over the join's columns
  std::array<std::vector<ExpressionPtr>, 2> failures;  // of the other keys, by side
};

class ErrorDeferral {
 public:
  ErrorDeferral(const SourceText& text, Span at) : text_(text), at_(at) {}

  // The result has no condition. If it cannot fail, its plan has exactly the columns of `plan`.
  Result<FailingRows> rows_of(const PlanPtr& plan, bool is_correlated = false) {
    const bool has_domain = is_correlated || std::ranges::any_of(plan->join_keys, &streams::JoinKey::nulls_equal);
    std::vector<FailingRows> inputs;
    for (const PlanPtr& input : plan->inputs) {
      WEIR_TRY(inputs.emplace_back(), rows_of(input, has_domain));
    }
    const StepOperations operations(*plan);
    if (!operations.can_fail() && std::ranges::none_of(inputs, &FailingRows::can_fail)) {
      const auto same = std::make_shared<PlanNode>(*plan);
      for (size_t i = 0; i < inputs.size(); ++i) same->inputs[i] = inputs[i].plan;
      return FailingRows::of(same);
    }
    is_changed_ = true;
    if (std::ranges::any_of(operations.expressions, [](const ExpressionPtr& one) { return one->depth() > kDeferredDepthMax; }))
      return too_deep();
    // A group must directly follow the windows of its sessions.
    if (plan->kind == PlanNode::Kind::kWindow) return window(*plan, std::move(inputs[0]));
    WEIR_TRY(const FailingRows rows, rewritten(*plan, std::move(inputs), is_correlated));
    return rows.computed(*plan->schema);
  }

  bool is_changed() const { return is_changed_; }
  std::unexpected<Error> too_deep() const {
    return text_.error_at(at_, SqlState::kStatementTooComplex, "the query of the endpoint is nested too deeply",
                          "compute a part of it in a materialized view");
  }

 private:
  std::unexpected<Error> unsupported(std::string_view clause, std::string_view hint = kFailingClauseHint) const {
    return text_.error_at(
        at_, SqlState::kFeatureNotSupported,
        fmt::format("{} could fail for a row that the caller of the endpoint may not see, which would reveal its values", clause),
        std::string(hint));
  }

  Result<FailingRows> rewritten(const PlanNode& step, std::vector<FailingRows> inputs, bool is_correlated) const {
    using enum PlanNode::Kind;
    switch (step.kind) {
      case kMap: return deferred_map(step, inputs[0]);
      case kUnion: return union_of_failing_rows(std::move(inputs), *step.schema);
      case kUnnest: return deferred_unnest(step, std::move(inputs[0]));
      case kGroup: return deferred_group(step, inputs[0]);
      case kRank: return deferred_rank(step, std::move(inputs[0]));
      case kJoin: return join(step, {std::move(inputs[0]), std::move(inputs[1])}, is_correlated);
      case kMatch: return unsupported("MATCH_RECOGNIZE");
      default: return unsupported("the comparison of a view with now()");
    }
  }

  Result<FailingRows> window(const PlanNode& step, FailingRows rows) const {
    const FailingValue time = rows.columns[step.time_column];
    if (time.failure != nullptr) return unsupported("the time of a window");
    rows = rows.computed(*step.inputs[0]->schema);
    rows.plan = windowed_like(step, rows.plan, step.time_column);
    const std::vector<ExpressionPtr> all = columns_of(*rows.plan->schema);
    rows.columns.insert(rows.columns.end(), {FailingValue{all[all.size() - 2]}, FailingValue{all.back()}});
    return rows;
  }

  // A row whose key has failed is joined a second time, on the other keys. Below the join with a correlated subquery, this is
  // done even without other keys, so that an outer value never gets the error of another value.
  Result<FailingRows> join(const PlanNode& step, const FailingPair& sides, bool is_correlated) const {
    const FailingJoinKeys keys(step, sides);
    if (keys.is_mixed)
      return unsupported("the outer value of a subquery with several parts",
                         "write a subquery for each part, use TRY_CAST, or compute the value in a materialized view");
    PlanNode matches = step;
    matches.join_keys = keys.all;
    // The current rows are all rows of an ad hoc query.
    if (matches.temporal && matches.temporal->kind == streams::TemporalMatch::Kind::kCurrent) matches.temporal.reset();
    if (std::optional<streams::TemporalMatch>& temporal = matches.temporal) {
      const FailingValue left = sides[0].value_of(temporal->left_time);
      const FailingValue right = temporal->right_time == nullptr ? FailingValue() : sides[1].value_of(temporal->right_time);
      const bool has_failing_condition = step.condition != nullptr && (step.condition->can_fail() || sides[1].can_fail());
      if (!keys.failures[0].empty() || has_failing_condition ||
          first_failure({left.failure, right.failure, sides[1].row_failure}))
        return unsupported("ASOF JOIN");
      temporal->left_time = left.value;
      temporal->right_time = right.value;
    }
    std::vector<FailingRows> parts{failing_pairs(matches, sides)};
    for (size_t side = 0; side < 2; ++side) {
      const ExpressionPtr failure = first_failure(keys.failures[side]);
      if (failure == nullptr) continue;
      FailingPair failed = sides;
      WEIR_CHECK(check_plan(text_, at_, *failed[side].plan));
      failed[side].plan = filtered(failed[side].plan, {has_a_value(failure)});
      failed[side].row_failure = failure;
      PlanNode on_safe_keys = step;
      on_safe_keys.temporal.reset();
      on_safe_keys.keeps_left = on_safe_keys.keeps_right = false;
      on_safe_keys.join_keys = keys.safe;
      on_safe_keys.condition = must_succeed(columnar::make_junction("and", keys.conditions));
      const bool is_paired = keys.is_selective || is_correlated;
      parts.push_back(is_paired ? failing_pairs(on_safe_keys, failed) : with_unknown_match(step, side, failed[side]));
    }
    return with_possible_unmatched_rows(step, union_of_failing_rows(std::move(parts), *step.schema));
  }

  const SourceText& text_;
  Span at_;
  bool is_changed_ = false;
};

}  // namespace

Result<PlanPtr> with_deferred_errors(const SourceText& text, Span at, const PlanPtr& plan) {
  ErrorDeferral deferral(text, at);
  WEIR_TRY(const FailingRows rows, deferral.rows_of(plan));
  if (!deferral.is_changed()) return plan;
  // The last step is added afterwards, so that it is not merged with a step that has conditions.
  WEIR_TRY(const PlanPtr simple, simplify_within_budget(text, at, rows.plan));
  if (plan_depth(*simple) > 2 * kPlanDepthMax) return deferral.too_deep();
  std::vector<ExpressionPtr> columns = rows.reporting_columns();
  std::vector<std::string> names = names_of_fields(*plan->schema);
  // INSERT ... SELECT gives a literal the type of its target.
  for (size_t i = 0; plan->kind == PlanNode::Kind::kMap && i < columns.size(); ++i) {
    if (plan->columns[i]->literal() != nullptr) columns[i] = plan->columns[i];
  }
  if (rows.row_failure != nullptr) {
    columns.push_back(columnar::make_unless_failed(true_value(), rows.row_failure));
    names.push_back(added_column_name(names.size()));
  }
  return mapped(simple, std::move(columns), std::move(names));
}

ExpressionPtr with_deferred_errors(const ExpressionPtr& expression) {
  if (!expression->can_fail() || !is_repeatable(*expression)) return expression;
  const ExpressionPtr value = with_inner_negations(expression);
  return columnar::make_unless_failed(columnar::make_value_or_null(value), columnar::make_failure_of(value));
}

}  // namespace weir::sql
