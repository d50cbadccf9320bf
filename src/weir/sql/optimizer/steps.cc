#include "weir/sql/optimizer/steps.h"

#include <set>

#include <fmt/format.h>

#include "weir/sql/optimizer/join_conditions.h"
#include "weir/sql/optimizer/rewrites.h"
#include "weir/sql/planner/columns.h"
#include "weir/streams/plan_properties.h"
#include "weir/streams/value_forms.h"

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

// Whether `key` is a bound of the sessions that `group` forms, and so depends on all rows of the session.
bool is_session_bound(const PlanNode& group, const Expression& key) {
  const PlanNode& input = *group.inputs[0];
  if (input.kind != Kind::kWindow || input.window_kind != PlanNode::WindowKind::kSession) return false;
  const std::optional<size_t> column = as_column(key);
  return column && *column >= input.inputs[0]->schema->fields.size();
}

// Whether the join picks one of the matching right rows, so that removing a right row could make another one match.
bool picks_right_row(const PlanNode& join) {
  return join.temporal && join.temporal->kind != streams::TemporalMatch::Kind::kCurrent;
}

// Each column of `node` as an expression over its input `input`, or null if a condition on it cannot be pushed below this step.
std::vector<ExpressionPtr> columns_below(const PlanNode& node, size_t input) {
  const auto is_simple = [](const ExpressionPtr& column) { return as_column(*column) || column->literal() != nullptr; };
  std::vector<ExpressionPtr> below(node.schema->fields.size());
  if (calls_random(node)) return below;
  const auto pass = [&](size_t from) {
    std::ranges::move(columns_of(*node.inputs[input]->schema), below.begin() + static_cast<ptrdiff_t>(from));
  };
  switch (node.kind) {
    case Kind::kWindow:
    case Kind::kUnnest:
    case Kind::kTimeFilter:
    case Kind::kUnion: pass(0); break;
    case Kind::kJoin:
      // The preserved side of an outer join has NULL for the other side's columns in unmatched rows.
      if (input == 0 && !node.keeps_right) pass(0);
      if (input == 1 && !node.keeps_left && !picks_right_row(node)) pass(node.inputs[0]->schema->fields.size());
      break;
    case Kind::kRank:  // only whole partitions may be filtered out
      for (const ExpressionPtr& by : node.columns) {
        const std::optional<size_t> column = as_column(*by);
        if (column && has_canonical_form(by->type().kind)) below[*column] = by;
      }
      break;
    case Kind::kMap:
    case Kind::kMatch:
    case Kind::kGroup:
      for (size_t i = 0; i < node.columns.size(); ++i) {
        // A condition on such a key holds for all rows of a group or for none.
        const bool is_whole = node.kind == Kind::kMap ||
                              (has_canonical_form(node.columns[i]->type().kind) && !is_session_bound(node, *node.columns[i]));
        if (is_whole && is_simple(node.columns[i])) below[i] = node.columns[i];
      }
      break;
    default: break;
  }
  return below;
}

// Converts an equality between the two sides of an inner join to a join key.
std::optional<streams::JoinKey> join_key_of(const PlanNode& join, const Expression& condition) {
  if (join.kind != Kind::kJoin || join.keeps_left || join.keeps_right || picks_right_row(join)) return std::nullopt;
  if (condition.function() != "=") return std::nullopt;
  return JoinSides(*join.inputs[0], *join.inputs[1]).as_key(condition);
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
  const int64_t* const most = literal_datum<int64_t>(*sides[1]);
  if (most == nullptr) return std::nullopt;
  return static_cast<uint64_t>(std::max<int64_t>(*most - (sign == "<" ? 1 : 0), 0));
}

// Makes the field names unique by adding a number to duplicates.
columnar::SchemaPtr with_unique_names(Schema schema) {
  std::set<std::string_view> names;
  for (Field& field : schema.fields) {
    if (names.insert(field.name).second) continue;
    std::string name = field.name;
    for (size_t i = 2; names.contains(name); ++i) name = fmt::format("{}_{}", field.name, i);
    field.name = std::move(name);
    names.insert(field.name);
  }
  return std::make_shared<const Schema>(std::move(schema));
}

// Whether a time filter should be applied to an input of `step`, whose state is then bounded. A join on times is excluded,
// because it can expire both of its inputs as long as they follow the watermark.
bool takes_time_filter(const PlanNode& step) {
  const auto is_on_time = [](const streams::JoinKey& key) {
    return key.left->type().kind == columnar::TypeKind::kTimestamp || key.left->type().kind == columnar::TypeKind::kTimestamptz;
  };
  return step.kind == Kind::kJoin && !step.temporal && step.condition == nullptr &&
         std::ranges::none_of(step.join_keys, is_on_time);
}

}  // namespace

bool is_true_literal(const Expression& condition) {
  const columnar::Value* known = condition.literal();
  return known != nullptr && !known->is_null() && std::get<bool>(known->datum);
}

ExpressionPtr checked_call(std::string_view function, std::vector<ExpressionPtr> arguments) {
  return must_succeed(columnar::make_call(function, std::move(arguments)));
}

ExpressionPtr all_of(std::vector<ExpressionPtr> conditions) { return checked_call("and", std::move(conditions)); }

bool has_canonical_form(columnar::TypeKind kind) { return !streams::has_multiple_forms(kind); }

size_t plan_depth(const PlanNode& plan) {
  size_t most = 0;
  for (const PlanPtr& input : plan.inputs) most = std::max(most, plan_depth(*input));
  return most + 1;
}

std::shared_ptr<PlanNode> new_step(Kind kind, columnar::SchemaPtr schema, std::vector<PlanPtr> inputs) {
  auto node = std::make_shared<PlanNode>();
  node->kind = kind;
  node->schema = std::move(schema);
  node->inputs = std::move(inputs);
  return node;
}

PlanPtr leaf(Kind kind, std::string name, columnar::SchemaPtr schema) {
  auto node = new_step(kind, std::move(schema), {});
  node->name = std::move(name);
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
    if (is_true_literal(*condition)) continue;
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
  auto node = new_step(Kind::kMap, rest->schema, {rest});
  node->columns = columns_of(*rest->schema);
  node->condition = all_of(std::move(here));
  return node;
}

PlanPtr mapped(PlanPtr input, std::vector<ExpressionPtr> columns, std::vector<std::string> names) {
  auto node = new_step(Kind::kMap, schema_of(columns, names), {std::move(input)});
  node->columns = std::move(columns);
  return node;
}

PlanPtr extended(const PlanPtr& input, const std::vector<ExpressionPtr>& columns, const std::vector<std::string>& names) {
  Schema schema = *input->schema;
  for (size_t i = 0; i < columns.size(); ++i) schema.fields.push_back({names[i], columns[i]->type()});
  auto node = new_step(Kind::kMap, with_unique_names(std::move(schema)), {input});
  node->columns = columns_of(*input->schema);
  node->columns.insert(node->columns.end(), columns.begin(), columns.end());
  return node;
}

PlanPtr windowed(PlanPtr input, size_t time_column, int64_t window_us, int64_t slide_us) {
  Schema schema = *input->schema;
  const columnar::Type type = schema.fields.at(time_column).type;
  schema.fields.push_back({"window_start", type});
  schema.fields.push_back({"window_end", type});
  auto node = new_step(Kind::kWindow, std::make_shared<const Schema>(std::move(schema)), {std::move(input)});
  node->time_column = time_column;
  node->window_us = window_us;
  node->slide_us = slide_us;
  return node;
}

PlanPtr windowed_like(const PlanNode& window, PlanPtr input, size_t time_column) {
  auto node = std::make_shared<PlanNode>(*windowed(std::move(input), time_column, window.window_us, window.slide_us));
  node->window_kind = window.window_kind;
  node->time_zone = window.time_zone;
  node->calendar = window.calendar;
  return node;
}

PlanPtr time_filtered(const PlanPtr& input, ExpressionPtr valid_from, ExpressionPtr valid_until) {
  WEIR_ASSERT(valid_from != nullptr || valid_until != nullptr);
  for (size_t i = 0; takes_time_filter(*input) && i < input->inputs.size(); ++i) {
    const std::vector<ExpressionPtr> columns = columns_below(*input, i);
    const auto can_move = [&](const ExpressionPtr& bound) {
      if (bound == nullptr) return true;
      return (!bound->can_fail() || streams::as_shifted_column(*bound)) &&
             std::ranges::all_of(columns_read(*bound), [&](size_t column) { return columns[column] != nullptr; });
    };
    const bool is_preserved = i == 0 ? !input->keeps_right : !input->keeps_left;
    if (!is_preserved || !can_move(valid_from) || !can_move(valid_until)) continue;
    const auto moved = [&](const ExpressionPtr& bound) { return bound == nullptr ? nullptr : bound->substitute(columns); };
    auto join = std::make_shared<PlanNode>(*input);
    join->inputs[i] = time_filtered(input->inputs[i], moved(valid_from), moved(valid_until));
    return join;
  }
  auto node = new_step(Kind::kTimeFilter, input->schema, {input});
  node->valid_from = std::move(valid_from);
  node->valid_until = std::move(valid_until);
  return node;
}

PlanPtr grouped(PlanPtr input, std::vector<ExpressionPtr> keys, std::vector<columnar::Aggregate> aggregates,
                std::vector<std::string> names) {
  Schema schema;
  for (const ExpressionPtr& key : keys) schema.fields.push_back({std::move(names[schema.fields.size()]), key->type()});
  for (const columnar::Aggregate& one : aggregates) schema.fields.push_back({std::move(names[schema.fields.size()]), one.type});
  auto node = new_step(Kind::kGroup, std::make_shared<const Schema>(std::move(schema)), {std::move(input)});
  node->columns = std::move(keys);
  node->aggregates = std::move(aggregates);
  return node;
}

PlanPtr joined(const PlanPtr& left, const PlanPtr& right, std::vector<streams::JoinKey> keys, bool keeps_left, bool keeps_right) {
  Schema schema = *left->schema;
  std::ranges::copy(right->schema->fields, std::back_inserter(schema.fields));
  auto node = new_step(Kind::kJoin, with_unique_names(std::move(schema)), {left, right});
  node->join_keys = std::move(keys);
  node->keeps_left = keeps_left;
  node->keeps_right = keeps_right;
  return node;
}

bool is_plain_inner_join(const PlanNode& step) {
  return step.kind == Kind::kJoin && !step.keeps_left && !step.keeps_right && !step.temporal && step.condition == nullptr;
}

PlanPtr union_all(std::vector<PlanPtr> inputs) {
  columnar::SchemaPtr schema = inputs.front()->schema;
  return new_step(Kind::kUnion, std::move(schema), std::move(inputs));
}

PlanPtr unnested(PlanPtr input, std::vector<ExpressionPtr> arrays, std::vector<std::string> names, bool has_ordinal,
                 bool keeps_empty) {
  Schema schema = *input->schema;
  for (size_t i = 0; i < arrays.size(); ++i) schema.fields.push_back({names[i], element_of(arrays[i]->type())});
  if (has_ordinal) schema.fields.push_back({names.back(), {columnar::TypeKind::kBigint}});
  auto node = new_step(Kind::kUnnest, with_unique_names(std::move(schema)), {std::move(input)});
  node->columns = std::move(arrays);
  node->has_ordinal = has_ordinal;
  node->keeps_left = keeps_empty;
  return node;
}

PlanPtr ranked(PlanPtr input, std::vector<ExpressionPtr> partition, std::vector<columnar::SortKey> order,
               std::vector<streams::RankFunction> functions, std::vector<std::string> names) {
  Schema schema = *input->schema;
  for (size_t i = 0; i < functions.size(); ++i) schema.fields.push_back({std::move(names[i]), functions[i].type});
  auto node = new_step(Kind::kRank, with_unique_names(std::move(schema)), {std::move(input)});
  node->columns = std::move(partition);
  node->order = std::move(order);
  node->ranks = std::move(functions);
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
