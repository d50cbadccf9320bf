#include "weir/sql/planner/grouping_sets.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/columnar/expression/aggregate_extension.h"
#include "weir/sql/planner/columns.h"

namespace weir::sql {
namespace {

// As in PostgreSQL.
constexpr size_t kGroupingSetsMax = 4096;
constexpr size_t kCubeElementsMax = 12;

std::unexpected<Error> too_many_grouping_sets(const SourceText& text, Span at) {
  return text.error_at(at, SqlState::kStatementTooComplex,
                       fmt::format("too many grouping sets present (maximum {})", kGroupingSetsMax),
                       "list the sets that you need in GROUPING SETS");
}

// An expression, or a list of them in parentheses.
Result<void> bind_grouping_list(const Expr& expr, const GroupKeyBinder& bind_key, GroupingSet& set) {
  if (expr.kind == Expr::Kind::kRow) {
    for (const ExprPtr& operand : expr.operands) WEIR_CHECK(bind_grouping_list(*operand, bind_key, set));
    return {};
  }
  WEIR_TRY(const size_t key, bind_key(expr));
  set.insert(key);
  return {};
}

// Appends the sets of one element to `sets`.
Result<void> bind_grouping_element(const SourceText& text, const Expr& element, const GroupKeyBinder& bind_key,
                                   std::vector<GroupingSet>& sets) {
  if (sets.size() >= kGroupingSetsMax) return too_many_grouping_sets(text, element.at);
  if (element.kind != Expr::Kind::kGroupingSets) return bind_grouping_list(element, bind_key, sets.emplace_back());
  const std::string& kind = element.words[0].text;
  if (kind == "sets") {
    for (const ExprPtr& operand : element.operands) WEIR_CHECK(bind_grouping_element(text, *operand, bind_key, sets));
    return {};
  }
  const bool is_cube = kind == "cube";
  const size_t count = element.operands.size();
  if (is_cube && count > kCubeElementsMax)
    return text.error_at(element.at, SqlState::kTooManyColumns, fmt::format("CUBE is limited to {} elements", kCubeElementsMax));
  if (sets.size() + (is_cube ? size_t{1} << count : count + 1) > kGroupingSetsMax)
    return too_many_grouping_sets(text, element.at);
  // Each operand extends the last set of a ROLLUP, and all sets of a CUBE.
  const size_t first = sets.size();
  sets.emplace_back();
  for (const ExprPtr& operand : element.operands) {
    GroupingSet added;
    WEIR_CHECK(bind_grouping_list(*operand, bind_key, added));
    const size_t end = sets.size();
    for (size_t i = is_cube ? first : end - 1; i < end; ++i) {
      GroupingSet larger = sets[i];
      larger.insert(added.begin(), added.end());
      sets.push_back(std::move(larger));
    }
  }
  return {};
}

bool is_zero_without_rows(const columnar::Aggregate& aggregate) {
  if (aggregate.extension != nullptr)
    return aggregate.extension->function == columnar::AggregateExtension::Function::kApproxCountDistinct;
  return aggregate.kind == columnar::AggregateKind::kCount || aggregate.kind == columnar::AggregateKind::kCountRows;
}

PlanPtr grouped_by_set(const PlanPtr& input, const Grouping& grouping, const GroupingSet& set,
                       const std::vector<std::string>& names, const PlanPtr& domain) {
  const size_t key_count = grouping.keys.size();
  const size_t outer_columns = domain == nullptr ? 0 : domain->schema->fields.size();
  const auto has_key = [&](size_t key) { return key < outer_columns || set.contains(key); };
  std::vector<ExpressionPtr> keys;
  std::vector<std::string> own_names;
  for (size_t key = 0; key < key_count; ++key) {
    if (!has_key(key)) continue;
    keys.push_back(grouping.keys[key]);
    own_names.push_back(names[key]);
  }
  own_names.insert(own_names.end(), names.begin() + static_cast<ptrdiff_t>(2 * key_count), names.end());
  std::vector<columnar::Aggregate> aggregates = grouping.aggregates;
  if (keys.empty() && aggregates.empty()) {  // a step needs a column
    aggregates.push_back(must_succeed(columnar::make_aggregate("count", nullptr, false, nullptr)));
    own_names.emplace_back("count");
  }
  PlanPtr group = grouped(input, std::move(keys), std::move(aggregates), std::move(own_names));
  if (set.empty() && domain != nullptr) group = with_empty_groups(group, domain);
  std::vector<ExpressionPtr> columns;
  size_t next = 0;
  for (size_t key = 0; key < key_count; ++key)
    columns.push_back(has_key(key) ? column_of(*group->schema, next++)
                                   : columnar::make_literal({grouping.keys[key]->type(), {}}));
  for (size_t key = 0; key < key_count; ++key)
    columns.push_back(columnar::make_literal({{columnar::TypeKind::kInteger}, int64_t{has_key(key) ? 0 : 1}}));
  while (columns.size() < names.size()) columns.push_back(column_of(*group->schema, next++));
  return mapped(std::move(group), std::move(columns), names);
}

}  // namespace

Result<std::vector<GroupingSet>> bind_grouping_sets(const SourceText& text, const std::vector<ExprPtr>& elements,
                                                    const GroupKeyBinder& bind_key) {
  std::vector<GroupingSet> product(1);
  GroupingSet common;
  bool is_distinct = false;
  for (const ExprPtr& element : elements) {
    is_distinct = is_distinct || (element->kind == Expr::Kind::kGroupingSets && element->is_distinct);
    std::vector<GroupingSet> sets;
    WEIR_CHECK(bind_grouping_element(text, *element, bind_key, sets));
    if (sets.size() == 1) {
      common.merge(sets.front());
      continue;
    }
    if (product.size() * sets.size() > kGroupingSetsMax) return too_many_grouping_sets(text, element->at);
    std::vector<GroupingSet> extended_product;
    for (const GroupingSet& left : product) {
      for (const GroupingSet& right : sets) extended_product.emplace_back(left).insert(right.begin(), right.end());
    }
    product = std::move(extended_product);
  }
  for (GroupingSet& set : product) set.insert(common.begin(), common.end());
  if (is_distinct) {
    std::ranges::sort(product);
    product.erase(std::ranges::unique(product).begin(), product.end());
  }
  return product;
}

PlanPtr grouped_by_sets(const PlanPtr& input, const Grouping& grouping, const std::vector<GroupingSet>& sets,
                        const std::vector<std::string>& names, const PlanPtr& domain) {
  WEIR_ASSERT(names.size() == 2 * grouping.keys.size() + grouping.aggregates.size(), names.size());
  std::vector<PlanPtr> branches;
  for (const GroupingSet& set : sets) branches.push_back(grouped_by_set(input, grouping, set, names, domain));
  return union_all(std::move(branches));
}

PlanPtr with_empty_groups(const PlanPtr& group, const PlanPtr& domain) {
  std::vector<streams::JoinKey> keys;
  for (size_t i = 0; i < domain->schema->fields.size(); ++i) {
    keys.push_back({.left = column_of(*domain->schema, i), .right = column_of(*group->schema, i), .nulls_equal = true});
  }
  const columnar::SchemaPtr schema = group->schema;
  const PlanPtr all = joined(domain, group, std::move(keys), true, false);
  std::vector<ExpressionPtr> columns;
  for (size_t i = 0; i < schema->fields.size(); ++i) {
    if (i < group->columns.size()) {
      columns.push_back(column_of(*all->schema, i));
      continue;
    }
    ExpressionPtr value = column_of(*all->schema, domain->schema->fields.size() + i);
    if (is_zero_without_rows(group->aggregates[i - group->columns.size()])) {
      const ExpressionPtr none = columnar::make_literal({{columnar::TypeKind::kBigint}, int64_t{0}});
      value = checked_call("coalesce", {std::move(value), none});
    }
    columns.push_back(std::move(value));
  }
  return mapped(all, std::move(columns), names_of_fields(*schema));
}

bool are_distinguished_by(const std::vector<GroupingSet>& sets, const GroupingSet& keys) {
  std::set<GroupingSet> seen;
  return std::ranges::all_of(sets, [&](const GroupingSet& set) {
    GroupingSet part;
    std::ranges::set_intersection(set, keys, std::inserter(part, part.end()));
    return seen.insert(std::move(part)).second;
  });
}

}  // namespace weir::sql
