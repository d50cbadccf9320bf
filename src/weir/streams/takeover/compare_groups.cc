// Decides which state each aggregate of an edited GROUP BY continues from.
#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/streams/ops/time/time_steps.h"
#include "weir/streams/step_method.h"
#include "weir/streams/takeover/comparison.h"
#include "weir/streams/value_forms.h"

namespace weir::streams {
namespace {

using columnar::Aggregate;
using columnar::AggregateKind;
using columnar::TypeKind;
using OriginKind = AggregateOrigin::Kind;

bool is_sum_or_average(const Aggregate& one) { return one.kind == AggregateKind::kSum || one.kind == AggregateKind::kAverage; }
bool is_any_count(const Aggregate& one) { return one.kind == AggregateKind::kCount || one.kind == AggregateKind::kCountRows; }
bool is_row_count(const Aggregate& one) { return one.kind == AggregateKind::kCountRows && one.filter == nullptr; }

std::string aggregate_function_text(Aggregate one) {
  one.argument = one.filter = nullptr;
  return one.text();
}

bool aggregate_same_rows(const Aggregate& old, const Aggregate& next) {
  return is_same_or_wider(old.argument, next.argument) && is_same_or_wider(old.filter, next.filter);
}

// How `next` gets the state of `old`. They are the same function, or else `old` is sum or avg, and `next` is sum, avg or count.
OriginKind aggregate_conversion(const Aggregate& old, const Aggregate& next, bool is_append_only) {
  if (is_any_count(next) && !next.is_distinct) return OriginKind::kCount;
  if (old.argument == nullptr || next.argument == nullptr) return OriginKind::kNone;
  // The type of a packed argument does not determine its format.
  if (next.kind == AggregateKind::kCollect || next.kind == AggregateKind::kExtended)
    return is_same_value(old.argument, next.argument) && old.type == next.type ? OriginKind::kState : OriginKind::kNone;
  if (old.argument->type() == next.argument->type()) return OriginKind::kState;
  const TypeKind from = old.argument->type().kind;
  const TypeKind to = next.argument->type().kind;
  if (is_integer(from) && is_integer(to) && (is_sum_or_average(next) || is_any_count(next))) return OriginKind::kState;
  if (!is_append_only || next.is_distinct || !is_number(from) || !is_number(to)) return OriginKind::kNone;
  if (from == to) return OriginKind::kState;
  return from < to && to != TypeKind::kFloat4 ? OriginKind::kResult : OriginKind::kNone;
}

// Whether Group is its operator.
bool is_hash_group(const PlanNode& group) {
  return group.ttl_time == nullptr && (group.method == nullptr || group.method->windowed_group() == nullptr);
}

bool has_readable_keys(const PlanNode& group) {
  return std::ranges::none_of(group.columns, [](const ExpressionPtr& key) { return key->type().kind == TypeKind::kArray; });
}

SchemaPtr group_key_schema(const PlanNode& group) {
  columnar::Schema keys = *group.schema;
  keys.fields.resize(group.columns.size());
  return std::make_shared<const columnar::Schema>(std::move(keys));
}

// Its keys and aggregates are over symbols.
PlanNode group_over(PlanNode group, StepValues& input) {
  const auto rebase = [&](ExpressionPtr& part) {
    const bool can_fail = part != nullptr && part->can_fail();
    part = value_over(part, input.columns);
    if (can_fail) input.checks.push_back(part);
  };
  std::ranges::for_each(group.columns, rebase);
  for (Aggregate& aggregate : group.aggregates) {
    rebase(aggregate.argument);
    rebase(aggregate.filter);
  }
  return group;
}

class GroupComparison {
 public:
  GroupComparison(const OldAndNew<PlanPtr>& groups, ComparedRows input, const OldAndNew<ColumnUses>& uses, Comparison& comparison)
      : input_(std::move(input)),
        old_(group_over(*groups.old, input_.old)),
        next_(group_over(*groups.next, input_.next)),
        uses_(uses),
        comparison_(comparison),
        may_differ_(input_.may_differ && input_.is_append_only),
        conversion_{groups} {
    for (size_t i = 0; i < old_.schema->fields.size(); ++i) {
      const SymbolKind kind = i < old_.columns.size() ? SymbolKind::kColumn : SymbolKind::kOldAggregate;
      result_.old.columns.push_back(comparison.symbols.add(old_.schema->fields[i].type, kind));
    }
  }

  Result<ComparedRows> run(StepTakeover& step) {
    WEIR_CHECK(match_keys());
    WEIR_CHECK(compare_conditions(input_, comparison_));
    WEIR_CHECK(match_aggregates());
    const bool closes = next_.method != nullptr && !next_.method->layout(next_).limits_us.empty();
    result_.is_append_only = next_.method != nullptr && next_.method->emits_on_window_close();
    if (!result_.is_append_only && !window_of(next_) && has_readable_keys(next_))
      result_.open = {.lines = step.lines, .are_all = !closes};
    result_.may_differ = may_differ_ && (result_.is_append_only || result_.open);
    step.group = std::move(conversion_);
    return std::move(result_);
  }

 private:
  Result<void> match_keys() {
    RowMapping keys{group_key_schema(old_), group_key_schema(next_)};
    std::vector<size_t> origins;
    std::vector<size_t> stored;  // without the bounds that a windowed group computes
    const WindowedGroup* const windowed = next_.method != nullptr ? next_.method->windowed_group() : nullptr;
    for (const ExpressionPtr& key : next_.columns) {
      size_t old = 0;
      const auto matches = [&] {
        return is_hash_group(next_) ? is_same_or_wider(old_.columns[old], key) : is_same_value(old_.columns[old], key);
      };
      while (old < old_.columns.size() && (std::ranges::count(origins, old) > 0 || !matches())) ++old;
      if (old == old_.columns.size()) break;
      if (windowed == nullptr || windowed->roles[origins.size()] == KeyRole::kOther) stored.push_back(old);
      origins.push_back(old);
      // Integers of all widths have the same encoding in a key.
      keys.columns.push_back(stored_column(*keys.from, old));
      result_.next.columns.push_back(continued_value(old, key->type()));
    }
    if (origins.size() != old_.columns.size() || origins.size() != next_.columns.size())
      return cannot_continue("its grouping keys differ");
    if (!is_hash_group(next_) || !has_readable_keys(next_)) {
      if (!std::ranges::is_sorted(stored)) return cannot_continue("the order of its grouping keys differs");
      return {};
    }
    if (!may_differ_ && !origins.empty()) move_key_conditions(keys);
    if (!keys.is_identity()) conversion_.keys = std::move(keys);
    return {};
  }

  // A new condition on the keys removes whole groups, and then counts as a condition on the result.
  void move_key_conditions(RowMapping& keys) {
    for (const ExpressionPtr& added : values_not_in(input_.next.conditions, input_.old.conditions)) {
      const ExpressionPtr condition = computed_from(added, old_.columns, *keys.from);
      if (condition == nullptr || condition->can_fail()) continue;
      std::vector<size_t> read;
      condition->collect_columns(read);
      if (std::ranges::any_of(read, [&](size_t key) { return has_multiple_forms(keys.from->fields[key].type.kind); })) continue;
      keys.conditions.push_back(condition);
      result_.next.conditions.push_back(condition->substitute(result_.old.columns));
      std::erase(input_.next.conditions, added);
    }
  }

  ExpressionPtr continued_value(size_t old_column, const columnar::Type& type) {
    const ExpressionPtr& value = result_.old.columns[old_column];
    if (value->type() == type) return value;
    const Result<ExpressionPtr> cast = columnar::make_cast(value, type, true);
    return cast ? *cast : comparison_.symbols.add(type, SymbolKind::kOldAggregate);
  }

  AggregateOrigin origin_in(size_t old, const Aggregate& next) const {
    const bool has_append_only_state = input_.is_append_only && (next_.method != nullptr || is_append_only(*next_.inputs[0]));
    const OriginKind kind = aggregate_conversion(old_.aggregates[old], next, has_append_only_state);
    // A session stores the values of a DISTINCT aggregate with their type.
    const bool has_other_values = next.is_distinct && kind == OriginKind::kState && !is_hash_group(next_) &&
                                  old_.aggregates[old].argument->type() != next.argument->type();
    return {has_other_values ? OriginKind::kNone : kind, old};
  }

  // The same function: of the same rows, or else with the same use.
  AggregateOrigin predecessor_of(size_t aggregate) {
    const Aggregate& next = next_.aggregates[aggregate];
    const size_t keys = next_.columns.size();
    std::optional<size_t> edited;
    for (size_t old = 0; old < old_.aggregates.size(); ++old) {
      if (aggregate_function_text(old_.aggregates[old]) != aggregate_function_text(next)) continue;
      if (aggregate_same_rows(old_.aggregates[old], next)) return origin_in(old, next);
      const auto is_shared = [&](const std::string& use) { return uses_.old[keys + old].contains(use); };
      if (!edited && std::ranges::any_of(uses_.next[keys + aggregate], is_shared)) edited = old;
    }
    if (!edited || !may_differ_ || is_row_count(next)) return {};
    comparison_.takeover.is_from_now_on = true;
    return origin_in(*edited, next);
  }

  // A sum and an average have the same state, which includes the count.
  AggregateOrigin sibling_of(const Aggregate& next) const {
    if (next.is_distinct || (!is_sum_or_average(next) && next.kind != AggregateKind::kCount)) return {};
    const auto is_sibling = [&](const Aggregate& one) {
      return is_sum_or_average(one) && !one.is_distinct && aggregate_same_rows(one, next);
    };
    for (size_t other = 0; other < next_.aggregates.size(); ++other) {
      const AggregateOrigin& origin = conversion_.aggregates[other];
      if (origin.kind != OriginKind::kNone && is_sibling(next_.aggregates[other])) return origin_in(origin.aggregate, next);
    }
    const auto old = std::ranges::find_if(old_.aggregates, is_sibling);
    return old == old_.aggregates.end() ? AggregateOrigin() : origin_in(static_cast<size_t>(old - old_.aggregates.begin()), next);
  }

  Result<void> match_aggregates() {
    for (size_t i = 0; i < next_.aggregates.size(); ++i) conversion_.aggregates.push_back(predecessor_of(i));
    for (size_t i = 0; i < next_.aggregates.size(); ++i) {
      const Aggregate& next = next_.aggregates[i];
      AggregateOrigin& origin = conversion_.aggregates[i];
      // A result of another type may be rounded differently.
      if (origin.kind != OriginKind::kNone && (origin.kind != OriginKind::kResult || is_integer(next.type.kind))) {
        result_.next.columns.push_back(continued_value(old_.columns.size() + origin.aggregate, next.type));
        continue;
      }
      if (origin.kind == OriginKind::kNone) origin = sibling_of(next);
      const bool starts_now = origin.kind == OriginKind::kNone && !is_row_count(next);
      if (starts_now && !may_differ_ && !(input_.is_append_only && comparison_.has_unread_columns))
        return cannot_continue(fmt::format("{} cannot be computed from its state", conversion_.steps.next->aggregates[i].text()));
      comparison_.takeover.is_from_now_on |= starts_now && may_differ_;
      result_.next.columns.push_back(
          comparison_.symbols.add(next.type, starts_now ? SymbolKind::kNewAggregate : SymbolKind::kOldAggregate));
    }
    return {};
  }

  ComparedRows input_;
  const PlanNode old_;
  const PlanNode next_;
  const OldAndNew<ColumnUses>& uses_;
  Comparison& comparison_;
  const bool may_differ_;
  GroupConversion conversion_;
  ComparedRows result_;
};

}  // namespace

Result<ComparedRows> compare_groups(const OldAndNew<PlanPtr>& groups, ComparedRows input, const OldAndNew<ColumnUses>& uses,
                                    StepTakeover& step, Comparison& comparison) {
  return GroupComparison(groups, std::move(input), uses, comparison).run(step);
}

}  // namespace weir::streams
