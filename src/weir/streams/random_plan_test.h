// Generates random plans over one source or view, and random rows for them.
#pragma once

#include <iterator>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "weir/base/prng.h"
#include "weir/streams/plan_fixture_test.h"
#include "weir/streams/recompute_test.h"

namespace weir::streams::fixture {

inline constexpr int64_t kHour = int64_t{3600} * 1'000'000;

// Has columns of many types. They get few distinct values, so that groups grow and disappear.
inline SchemaPtr event_schema() {
  return std::make_shared<const columnar::Schema>(columnar::Schema{{{"id", {TypeKind::kBigint}},
                                                                    {"quantity", {TypeKind::kInteger}},
                                                                    {"price", {TypeKind::kNumeric}},
                                                                    {"weight", {TypeKind::kFloat8}},
                                                                    {"name", {TypeKind::kText}},
                                                                    {"is_new", {TypeKind::kBoolean}},
                                                                    {"at", {TypeKind::kTimestamptz}}}});
}
inline constexpr size_t kTimeColumn = 6;

inline Values random_event(Prng& random, TimestampUs time) {
  const int64_t units = random.between(-3, 3) * 50;
  const Numeric price = Numeric::of(units, random.chance(50) ? 2 : 3);
  const int64_t id = random.between(-3, 12);
  const int64_t quantity = random.between(-2, 4);
  const double quarters = static_cast<double>(random.between(-8, 8)) / 4;
  const double weight = quarters * (random.chance(10) ? -0.0 : 1.0);
  const uint64_t letters = random.below(3);
  Values row = {{{TypeKind::kBigint}, id},
                {{TypeKind::kInteger}, quantity},
                {{TypeKind::kNumeric}, price},
                {{TypeKind::kFloat8}, weight},
                {{TypeKind::kText}, std::string(letters, static_cast<char>('a' + random.below(3)))},
                {{TypeKind::kBoolean}, random.chance(50)},
                {{TypeKind::kTimestamptz}, time}};
  for (Value& value : row) {
    if (random.chance(8)) value.datum = std::monostate();
  }
  return row;
}

class RandomPlan {
 public:
  explicit RandomPlan(uint64_t seed) : random_(seed) {}

  // A few steps over `input`, which is a source or a view. `has_time`: its column kTimeColumn may be used for windows.
  PlanPtr over(PlanPtr input, bool has_time) {
    const PlanPtr source = input;
    PlanPtr plan = std::move(input);
    window_.reset();
    if (random_.chance(30)) plan = any_map(plan, true);
    if (has_time && random_.chance(60)) plan = any_window(plan);
    if (random_.chance(30)) plan = any_map(plan, true);
    if (random_.chance(85)) plan = any_group(plan);
    if (random_.chance(40)) plan = any_map(plan, false);
    if (random_.chance(20)) plan = any_union(plan);
    if (random_.chance(25)) plan = any_join(plan, source);
    if (random_.chance(15)) plan = any_expansion(plan);
    if (random_.chance(20)) plan = any_ranks(plan);
    if (random_.chance(20)) plan = any_group(plan);
    return plan;
  }

 private:
  ExpressionPtr any_column(const PlanPtr& plan) { return column(plan, random_.below(plan->schema->fields.size())); }

  ExpressionPtr expression(const PlanPtr& plan) {
    ExpressionPtr value = any_column(plan);
    if (!columnar::is_number(value->type().kind) || value->type().kind == TypeKind::kFloat8) return value;
    switch (random_.below(6)) {
      case 0: return call("+", {value, integer(random_.between(-2, 2))});
      case 1: return call("-", {value});
      case 2: return call("%", {integer(7), value});  // divides by zero
      default: return value;
    }
  }
  ExpressionPtr condition(const PlanPtr& plan) {
    const ExpressionPtr value = expression(plan);
    if (value->type().kind == TypeKind::kBoolean && random_.chance(50)) return value;
    if (columnar::is_number(value->type().kind) && random_.chance(70)) return call(">", {value, integer(random_.between(-2, 3))});
    if (random_.chance(50)) return call("is not null", {value});
    return call(random_.chance(50) ? "=" : "is distinct from", {value, value});
  }

  // `is_whole`: keep all columns of the input in order.
  PlanPtr any_map(const PlanPtr& input, bool is_whole) {
    if (!is_whole) window_.reset();
    std::vector<ExpressionPtr> columns;
    const size_t count = is_whole ? input->schema->fields.size() : 1 + random_.below(4);
    for (size_t i = 0; i < count; ++i) columns.push_back(is_whole ? column(input, i) : expression(input));
    return map(input, random_.chance(60) ? condition(input) : nullptr, std::move(columns));
  }

  PlanPtr any_window(const PlanPtr& input) {
    window_ = input->schema->fields.size();
    const PlanPtr tumbling = window(input, kTimeColumn, kHour * (random_.chance(50) ? 1 : 6));
    if (random_.chance(70)) return tumbling;
    auto hopping = std::make_shared<PlanNode>(*tumbling);
    hopping->slide_us = hopping->window_us / 3;
    return hopping;
  }

  // Joins with the source itself, or with an aggregate of it by key.
  PlanPtr any_join(const PlanPtr& left, const PlanPtr& source) {
    window_.reset();
    const PlanPtr right = random_.chance(50) ? source : group(source, {column(source, 0)}, {any_aggregate(source)});
    if (right->schema->fields[0].type.kind != TypeKind::kBigint) return left;  // the planner gives both keys one type
    std::vector<JoinKey> keys;
    for (size_t i = 0; i < left->schema->fields.size(); ++i) {
      const TypeKind kind = left->schema->fields[i].type.kind;
      if (kind != TypeKind::kBigint || (!keys.empty() && random_.chance(70))) continue;
      keys.push_back({.left = column(left, i), .right = column(right, 0), .nulls_equal = random_.chance(20)});
    }
    if (keys.empty()) return left;  // a cross join would be too large
    const bool keeps_left = random_.chance(50);
    return join(left, right, std::move(keys), keeps_left, random_.chance(30));
  }

  PlanPtr any_union(const PlanPtr& input) {
    window_.reset();
    const PlanPtr other = any_map(input, true);
    return std::make_shared<const PlanNode>(
        PlanNode{.kind = PlanNode::Kind::kUnion, .schema = input->schema, .inputs = {input, other}});
  }

  PlanPtr any_expansion(const PlanPtr& input) {
    for (size_t i = 0; i < input->schema->fields.size(); ++i) {
      if (input->schema->fields[i].type.kind != TypeKind::kInteger) continue;
      std::vector<columnar::Type> types = types_of(input);
      const ExpressionPtr array = call("generate_series", {integer(1), column(input, i)});
      types.push_back(element_of(array->type()));
      return with_fields(
          {.kind = PlanNode::Kind::kUnnest, .inputs = {input}, .columns = {array}, .keeps_left = random_.chance(50)}, types);
    }
    return input;
  }

  // Orders by all columns, so that only equal rows tie.
  PlanPtr any_ranks(const PlanPtr& input) {
    PlanNode node{.kind = PlanNode::Kind::kRank, .inputs = {input}};
    if (random_.chance(70)) node.columns.push_back(any_column(input));
    for (size_t i = 0; i < input->schema->fields.size(); ++i) {
      const bool is_descending = random_.chance(40);
      node.order.push_back({column(input, i), {is_descending, is_descending}});
    }
    std::vector<columnar::Type> types = types_of(input);
    if (random_.chance(60)) {
      node.ranks.push_back({.kind = RankFunction::Kind::kRowNumber, .type = {TypeKind::kBigint}, .name = "row_number()"});
      types.push_back({TypeKind::kBigint});
    }
    if (random_.chance(40)) {
      const size_t argument = random_.below(input->schema->fields.size());
      RankFunction count{
          .kind = RankFunction::Kind::kAggregate, .argument = argument, .type = {TypeKind::kBigint}, .name = "count"};
      count.aggregate = aggregate("count", column(input, argument));
      count.frame = {.end = 0, .counts_rows = true};
      node.ranks.push_back(std::move(count));
      types.push_back({TypeKind::kBigint});
    }
    if (node.ranks.empty() || random_.chance(50)) node.first = 1 + random_.below(4);
    if (random_.chance(20)) node.skipped = random_.below(3);
    return with_fields(std::move(node), std::move(types));
  }

  PlanPtr any_group(const PlanPtr& input) {
    std::vector<ExpressionPtr> keys(random_.below(3));
    for (ExpressionPtr& key : keys) key = expression(input);
    std::optional<size_t> window_key;
    if (window_ && random_.chance(80)) {
      window_key = random_.below(keys.size() + 1);
      keys.insert(keys.begin() + static_cast<ptrdiff_t>(*window_key), column(input, *window_ + random_.below(2)));
    }
    window_.reset();
    std::vector<Aggregate> aggregates;
    for (size_t count = random_.below(4) + (keys.empty() ? 1 : 0); count > 0; --count) aggregates.push_back(any_aggregate(input));
    return group(input, std::move(keys), std::move(aggregates), window_key);
  }

  Aggregate any_aggregate(const PlanPtr& input) {
    constexpr std::string_view kNames[] = {"count", "count", "sum", "avg", "min", "max", "bool_and", "bool_or"};
    for (;;) {
      const std::string_view name = kNames[random_.below(std::size(kNames))];
      const ExpressionPtr argument = name == "count" && random_.chance(30) ? nullptr : expression(input);
      const bool is_distinct = argument != nullptr && random_.chance(30);
      auto made = columnar::make_aggregate(name, argument, is_distinct, random_.chance(30) ? condition(input) : nullptr);
      if (made) return *made;
    }
  }

  Prng random_;
  std::optional<size_t> window_;  // the column window_start, while it is available for grouping
};

}  // namespace weir::streams::fixture
