// Helpers that build plans in tests.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "weir/streams/plan.h"

namespace weir::streams::fixture {

using columnar::Aggregate;
using columnar::TypeKind;

inline PlanPtr leaf(PlanNode::Kind kind, SchemaPtr schema) {
  return std::make_shared<const PlanNode>(PlanNode{.kind = kind, .schema = std::move(schema), .name = "input"});
}

inline ExpressionPtr column(const PlanPtr& of, size_t index) {
  const columnar::Field& field = of->schema->fields.at(index);
  return columnar::make_column(index, field.type, field.name);
}
inline ExpressionPtr column(const PlanPtr& of, std::string_view name) { return column(of, *of->schema->find(name)); }
inline ExpressionPtr integer(int64_t value) { return columnar::make_literal({{TypeKind::kInteger}, value}); }
// Not a function, because argument-dependent lookup would prefer std::quoted.
inline constexpr auto quoted = [](std::string text) { return columnar::make_literal({{TypeKind::kUnknown}, std::move(text)}); };
inline ExpressionPtr call(std::string_view name, std::vector<ExpressionPtr> arguments) {
  auto made = columnar::make_call(name, std::move(arguments));
  EXPECT_TRUE(made.has_value()) << name << ": " << made.error().message();
  return *made;
}
inline Aggregate aggregate(std::string_view name, ExpressionPtr argument, bool is_distinct = false,
                           ExpressionPtr filter = nullptr) {
  auto made = columnar::make_aggregate(name, std::move(argument), is_distinct, std::move(filter));
  EXPECT_TRUE(made.has_value()) << name << ": " << made.error().message();
  return *made;
}

// Derives the schema from the node's expressions, and names the columns c0, c1 and so on.
inline PlanPtr with_schema(PlanNode node) {
  columnar::Schema schema;
  const auto add = [&](const columnar::Type& type) {
    schema.fields.push_back({"c" + std::to_string(schema.fields.size()), type});
  };
  for (const ExpressionPtr& column : node.columns) add(column->type());
  for (const Aggregate& aggregate : node.aggregates) add(aggregate.type);
  node.schema = std::make_shared<const columnar::Schema>(std::move(schema));
  return std::make_shared<const PlanNode>(std::move(node));
}
inline PlanPtr map(PlanPtr input, ExpressionPtr condition, std::vector<ExpressionPtr> columns) {
  return with_schema({.kind = PlanNode::Kind::kMap,
                      .inputs = {std::move(input)},
                      .condition = std::move(condition),
                      .columns = std::move(columns)});
}
inline PlanPtr group(PlanPtr input, std::vector<ExpressionPtr> keys, std::vector<Aggregate> aggregates,
                     std::optional<size_t> window_key = {}) {
  return with_schema({.kind = PlanNode::Kind::kGroup,
                      .inputs = {std::move(input)},
                      .columns = std::move(keys),
                      .aggregates = std::move(aggregates),
                      .window_key = window_key});
}
inline PlanPtr window(const PlanPtr& input, size_t time_column, int64_t window_us) {
  PlanNode node{.kind = PlanNode::Kind::kWindow, .inputs = {input}, .time_column = time_column, .window_us = window_us};
  columnar::Schema schema = *input->schema;
  schema.fields.push_back({"window_start", schema.fields[time_column].type});
  schema.fields.push_back({"window_end", schema.fields[time_column].type});
  node.schema = std::make_shared<const columnar::Schema>(std::move(schema));
  return std::make_shared<const PlanNode>(std::move(node));
}

// Sets a schema of these types, with the columns named c0, c1 and so on.
inline PlanPtr with_fields(PlanNode node, std::vector<columnar::Type> types) {
  columnar::Schema schema;
  for (const columnar::Type& type : types) schema.fields.push_back({"c" + std::to_string(schema.fields.size()), type});
  node.schema = std::make_shared<const columnar::Schema>(std::move(schema));
  return std::make_shared<const PlanNode>(std::move(node));
}
inline std::vector<columnar::Type> types_of(const PlanPtr& plan) {
  std::vector<columnar::Type> types;
  for (const columnar::Field& field : plan->schema->fields) types.push_back(field.type);
  return types;
}
inline PlanPtr join(const PlanPtr& left, const PlanPtr& right, std::vector<JoinKey> keys, bool keeps_left, bool keeps_right) {
  std::vector<columnar::Type> types = types_of(left);
  for (const columnar::Type& type : types_of(right)) types.push_back(type);
  return with_fields({.kind = PlanNode::Kind::kJoin,
                      .inputs = {left, right},
                      .join_keys = std::move(keys),
                      .keeps_left = keeps_left,
                      .keeps_right = keeps_right},
                     std::move(types));
}

}  // namespace weir::streams::fixture
