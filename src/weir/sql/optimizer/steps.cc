#include "weir/sql/optimizer/steps.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/sql/planner/columns.h"

namespace weir::sql {

namespace {

using columnar::Expression;
using columnar::Field;
using columnar::Schema;
using Kind = PlanNode::Kind;

columnar::SchemaPtr schema_of(const std::vector<ExpressionPtr>& columns, std::vector<std::string>& names) {
  Schema schema;
  for (size_t i = 0; i < columns.size(); ++i) schema.fields.push_back({std::move(names[i]), columns[i]->type()});
  return std::make_shared<const Schema>(std::move(schema));
}

bool is_true(const columnar::Expression& condition) {
  const columnar::Value* known = condition.literal();
  return known != nullptr && !known->is_null() && std::get<bool>(known->datum);
}

// Equal values of these types have one representation, so a condition on a group key holds for all rows of the group or for none.
bool has_canonical_form(columnar::TypeKind kind) {
  using enum columnar::TypeKind;
  return kind != kNumeric && kind != kFloat8 && kind != kInterval && kind != kJsonb;
}

// Each column of `node` as an expression over its input `input`, or null if a condition on it cannot be pushed below this step.
std::vector<ExpressionPtr> columns_below(const PlanNode& node, size_t input) {
  const auto is_simple = [](const ExpressionPtr& column) { return as_column(*column) || column->literal() != nullptr; };
  std::vector<ExpressionPtr> below(node.schema->fields.size());
  const auto pass = [&](size_t from) {
    std::ranges::move(columns_of(*node.inputs[input]->schema), below.begin() + static_cast<ptrdiff_t>(from));
  };
  switch (node.kind) {
    case Kind::kWindow:
    case Kind::kUnnest:
    case Kind::kUnion: pass(0); break;
    case Kind::kJoin:
      // The preserved side of an outer join has NULL for the other side's columns in unmatched rows.
      if (input == 0 && !node.keeps_right) pass(0);
      if (input == 1 && !node.keeps_left) pass(node.inputs[0]->schema->fields.size());
      break;
    case Kind::kRank:  // only whole partitions may be filtered out
      for (const ExpressionPtr& by : node.columns) {
        const std::optional<size_t> column = as_column(*by);
        if (column && has_canonical_form(by->type().kind)) below[*column] = by;
      }
      break;
    case Kind::kMap:
    case Kind::kGroup:
      for (size_t i = 0; i < node.columns.size(); ++i) {
        const bool is_whole = node.kind == Kind::kMap || has_canonical_form(node.columns[i]->type().kind);
        if (is_whole && is_simple(node.columns[i])) below[i] = node.columns[i];
      }
      break;
    default: break;
  }
  return below;
}

// Converts an equality between the two sides of an inner join to a join key.
std::optional<streams::JoinKey> join_key_of(const PlanNode& join, const Expression& condition) {
  if (join.kind != Kind::kJoin || join.keeps_left || join.keeps_right) return std::nullopt;
  const auto sides = condition.operands();
  if (condition.function() != "=" || sides.size() != 2) return std::nullopt;
  const size_t before = join.inputs[0]->schema->fields.size();
  const auto reads_side = [&](const ExpressionPtr& side, bool is_left) {
    const std::vector<size_t> columns = columns_read(*side);
    return !columns.empty() && std::ranges::all_of(columns, [&](size_t column) { return (column < before) == is_left; });
  };
  const size_t left = reads_side(sides[0], true) ? 0 : 1;
  if (!reads_side(sides[left], true) || !reads_side(sides[1 - left], false)) return std::nullopt;
  std::vector<ExpressionPtr> to_right(before);
  std::ranges::move(columns_of(*join.inputs[1]->schema), std::back_inserter(to_right));
  return streams::JoinKey{.left = sides[left], .right = sides[1 - left]->substitute(to_right)};
}

// The maximum number of rows per partition whose row_number() can satisfy `condition`.
std::optional<uint64_t> row_number_limit(const PlanNode& rank, const Expression& condition) {
  const auto sides = condition.operands();
  const std::string_view sign = condition.function();
  if (rank.kind != Kind::kRank || rank.skipped > 0 || sides.size() != 2 || (sign != "<=" && sign != "<" && sign != "="))
    return std::nullopt;
  const std::optional<size_t> column = as_column(*sides[0]);
  const size_t before = rank.inputs[0]->schema->fields.size();
  if (!column || *column < before || rank.ranks[*column - before].kind != streams::RankFunction::Kind::kRowNumber)
    return std::nullopt;
  const columnar::Value* const known = sides[1]->literal();
  const int64_t* const most = known == nullptr ? nullptr : std::get_if<int64_t>(&known->datum);
  if (most == nullptr) return std::nullopt;
  return static_cast<uint64_t>(std::max<int64_t>(*most - (sign == "<" ? 1 : 0), 0));
}

// Makes the field names unique by adding a number to duplicates.
void make_unique(Schema& schema) {
  std::set<std::string_view> names;
  for (Field& field : schema.fields) {
    if (names.insert(field.name).second) continue;
    std::string name = field.name;
    for (size_t i = 2; names.contains(name); ++i) name = fmt::format("{}_{}", field.name, i);
    field.name = std::move(name);
    names.insert(field.name);
  }
}

}  // namespace

ExpressionPtr all_of(std::vector<ExpressionPtr> conditions) {
  const auto both = columnar::make_call("and", std::move(conditions));
  WEIR_ASSERT(both.has_value(), both.error().message());
  return *both;
}

size_t plan_depth(const PlanNode& plan) {
  size_t most = 0;
  for (const PlanPtr& input : plan.inputs) most = std::max(most, plan_depth(*input));
  return most + 1;
}

PlanPtr leaf(Kind kind, std::string name, columnar::SchemaPtr schema) {
  auto node = std::make_shared<PlanNode>();
  node->kind = kind;
  node->name = std::move(name);
  node->schema = std::move(schema);
  return node;
}

PlanPtr filtered(const PlanPtr& input, const std::vector<ExpressionPtr>& conditions) {
  if (conditions.empty()) return input;
  std::vector<ExpressionPtr> here;
  std::vector<std::vector<ExpressionPtr>> below(input->inputs.size());
  std::vector<streams::JoinKey> keys;
  std::vector<std::vector<ExpressionPtr>> columns;
  for (size_t i = 0; i < input->inputs.size(); ++i) columns.push_back(columns_below(*input, i));
  const bool is_union = input->kind == Kind::kUnion;
  for (const ExpressionPtr& condition : conditions) {
    if (is_true(*condition)) continue;
    const std::vector<size_t> read = columns_read(*condition);
    bool is_pushed_down = false;
    for (size_t i = 0; i < columns.size() && (!is_pushed_down || is_union); ++i) {
      const auto is_present = [&](size_t column) { return column < columns[i].size() && columns[i][column] != nullptr; };
      if (read.empty() || condition->can_fail() || !std::ranges::all_of(read, is_present)) continue;
      below[i].push_back(condition->substitute(columns[i]));
      is_pushed_down = true;
    }
    if (is_pushed_down) continue;
    if (std::optional<streams::JoinKey> key = join_key_of(*input, *condition))
      keys.push_back(std::move(*key));
    else
      here.push_back(condition);
  }
  PlanPtr rest = input;
  const bool has_below = std::ranges::any_of(below, [](const auto& some) { return !some.empty(); });
  if (has_below || !keys.empty()) {
    auto node = std::make_shared<PlanNode>(*input);
    for (size_t i = 0; i < below.size(); ++i) node->inputs[i] = filtered(input->inputs[i], below[i]);
    std::ranges::move(keys, std::back_inserter(node->join_keys));
    rest = std::move(node);
  }
  if (here.empty()) return rest;
  for (const ExpressionPtr& condition : here) {
    const std::optional<uint64_t> first = row_number_limit(*rest, *condition);
    if (!first || (rest->first && *rest->first <= *first)) continue;
    auto fewer = std::make_shared<PlanNode>(*rest);
    fewer->first = first;
    rest = std::move(fewer);
  }
  auto node = std::make_shared<PlanNode>();
  node->kind = Kind::kMap;
  node->schema = rest->schema;
  node->columns = columns_of(*rest->schema);
  node->condition = all_of(std::move(here));
  node->inputs.push_back(std::move(rest));
  return node;
}

PlanPtr mapped(PlanPtr input, std::vector<ExpressionPtr> columns, std::vector<std::string> names) {
  auto node = std::make_shared<PlanNode>();
  node->kind = Kind::kMap;
  node->schema = schema_of(columns, names);
  node->columns = std::move(columns);
  node->inputs.push_back(std::move(input));
  return node;
}

PlanPtr windowed(PlanPtr input, size_t time_column, int64_t window_us, int64_t slide_us) {
  auto node = std::make_shared<PlanNode>();
  node->kind = Kind::kWindow;
  Schema schema = *input->schema;
  const columnar::Type type = schema.fields.at(time_column).type;
  schema.fields.push_back({"window_start", type});
  schema.fields.push_back({"window_end", type});
  node->schema = std::make_shared<const Schema>(std::move(schema));
  node->time_column = time_column;
  node->window_us = window_us;
  node->slide_us = slide_us;
  node->inputs.push_back(std::move(input));
  return node;
}

PlanPtr grouped(PlanPtr input, std::vector<ExpressionPtr> keys, std::vector<columnar::Aggregate> aggregates,
                std::vector<std::string> names) {
  auto node = std::make_shared<PlanNode>();
  node->kind = Kind::kGroup;
  Schema schema;
  for (const ExpressionPtr& key : keys) schema.fields.push_back({std::move(names[schema.fields.size()]), key->type()});
  for (const columnar::Aggregate& one : aggregates) schema.fields.push_back({std::move(names[schema.fields.size()]), one.type});
  node->schema = std::make_shared<const Schema>(std::move(schema));
  node->columns = std::move(keys);
  node->aggregates = std::move(aggregates);
  node->inputs.push_back(std::move(input));
  return node;
}

PlanPtr joined(const PlanPtr& left, const PlanPtr& right, std::vector<streams::JoinKey> keys, bool keeps_left, bool keeps_right) {
  auto node = std::make_shared<PlanNode>();
  node->kind = Kind::kJoin;
  Schema schema = *left->schema;
  std::ranges::copy(right->schema->fields, std::back_inserter(schema.fields));
  make_unique(schema);
  node->schema = std::make_shared<const Schema>(std::move(schema));
  node->join_keys = std::move(keys);
  node->keeps_left = keeps_left;
  node->keeps_right = keeps_right;
  node->inputs = {left, right};
  return node;
}

PlanPtr union_all(std::vector<PlanPtr> inputs) {
  auto node = std::make_shared<PlanNode>();
  node->kind = Kind::kUnion;
  node->schema = inputs.front()->schema;
  node->inputs = std::move(inputs);
  return node;
}

PlanPtr unnested(PlanPtr input, std::vector<ExpressionPtr> arrays, std::vector<std::string> names, bool has_ordinal,
                 bool keeps_empty) {
  auto node = std::make_shared<PlanNode>();
  node->kind = Kind::kUnnest;
  Schema schema = *input->schema;
  for (size_t i = 0; i < arrays.size(); ++i) schema.fields.push_back({names[i], element_of(arrays[i]->type())});
  if (has_ordinal) schema.fields.push_back({names.back(), {columnar::TypeKind::kBigint}});
  make_unique(schema);
  node->schema = std::make_shared<const Schema>(std::move(schema));
  node->columns = std::move(arrays);
  node->has_ordinal = has_ordinal;
  node->keeps_left = keeps_empty;
  node->inputs.push_back(std::move(input));
  return node;
}

PlanPtr ranked(PlanPtr input, std::vector<ExpressionPtr> partition, std::vector<columnar::SortKey> order,
               std::vector<streams::RankFunction> functions, std::vector<std::string> names) {
  auto node = std::make_shared<PlanNode>();
  node->kind = Kind::kRank;
  Schema schema = *input->schema;
  for (size_t i = 0; i < functions.size(); ++i) schema.fields.push_back({std::move(names[i]), functions[i].type});
  make_unique(schema);
  node->schema = std::make_shared<const Schema>(std::move(schema));
  node->columns = std::move(partition);
  node->order = std::move(order);
  node->ranks = std::move(functions);
  node->inputs.push_back(std::move(input));
  return node;
}

PlanPtr top_n(PlanPtr input, std::vector<ExpressionPtr> partition, std::vector<columnar::SortKey> order, uint64_t skipped,
              std::optional<uint64_t> first) {
  auto node = std::make_shared<PlanNode>(*ranked(std::move(input), std::move(partition), std::move(order), {}, {}));
  node->skipped = skipped;
  node->first = first;
  return node;
}

}  // namespace weir::sql
