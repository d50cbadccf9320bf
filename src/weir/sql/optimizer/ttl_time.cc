#include "weir/sql/optimizer/ttl_time.h"

#include <algorithm>
#include <string>
#include <utility>

#include <fmt/core.h>

#include "weir/sql/optimizer/steps.h"
#include "weir/sql/optimizer/time_columns.h"
#include "weir/sql/planner/columns.h"

namespace weir::sql {
namespace {

TimedPlan timed_by_last_column(const PlanPtr& plan) { return {plan, column_of(*plan->schema, plan->schema->fields.size() - 1)}; }

}  // namespace

ExpressionPtr later_by(ExpressionPtr time, int64_t shift_us) {
  constexpr int64_t kDayUs = int64_t{24} * 3600 * 1'000'000;
  if (shift_us == 0) return time;
  const columnar::Interval shift{.days = static_cast<int32_t>(shift_us / kDayUs), .microseconds = shift_us % kDayUs};
  return checked_call("+", {std::move(time), columnar::make_literal({{columnar::TypeKind::kInterval}, shift})});
}

Result<TimedPlan> EventTimes::of(const PlanPtr& plan) {
  using Kind = PlanNode::Kind;
  const streams::PlanProperties properties = streams::properties_of(*plan);
  const streams::WatermarkColumn* const known = closing_column(properties);
  // Any other watermark column may lag behind the event time.
  const bool is_origin = plan->inputs.empty() || plan->kind == Kind::kGroup || plan->kind == Kind::kRank;
  if (known != nullptr && (known->is_window_bound || is_origin))
    return TimedPlan{plan, later_by(column_of(*plan->schema, known->column), known->lag_us)};
  if (plan->inputs.empty()) return of_leaf(plan);
  if (plan->kind == Kind::kMap) return of_map(*plan);
  if (plan->kind == Kind::kMatch) return TimedPlan{plan, column_of(*plan->schema, plan->columns.size())};
  if (plan->kind == Kind::kUnion) return of_union(*plan);
  if (plan->kind == Kind::kGroup) {
    return context_.text.error_at(context_.at, SqlState::kInvalidParameterValue, "ttl requires the end of each session",
                                  "add window_end to GROUP BY");
  }
  WEIR_TRY(TimedStep timed, of_inputs(*plan, plan->temporal ? 1 : plan->inputs.size()));
  ExpressionPtr time = timed.times.front();
  if (timed.times.size() > 1) {
    WEIR_TRY(time, columnar::make_call("least", timed.times));
  }
  if (timed.step->schema->fields.size() == plan->schema->fields.size()) return TimedPlan{timed.step, time};
  return timed_by_last_column(appended(timed.step, std::move(timed.columns), *plan->schema, time));
}

Result<TimedPlan> EventTimes::of_leaf(const PlanPtr& leaf) const {
  const ObjectPtr object = context_.catalog.find(leaf->name);
  if (object != nullptr && !object->event_times.empty())
    return TimedPlan{leaf, column_of(*leaf->schema, object->event_times.front())};
  return context_.text.error_at(context_.at, SqlState::kInvalidParameterValue,
                                fmt::format("ttl requires an event time, but \"{}\" has no event time column", leaf->name),
                                fmt::format("select the watermark column in \"{}\", or give that view a ttl", leaf->name));
}

Result<TimedPlan> EventTimes::of_map(const PlanNode& map) {
  WEIR_TRY(const TimedPlan input, of(map.inputs[0]));
  const auto is_time = [&](const ExpressionPtr& column) { return column->text() == input.time->text(); };
  const auto existing = static_cast<size_t>(std::ranges::find_if(map.columns, is_time) - map.columns.begin());
  auto node = std::make_shared<PlanNode>(map);
  node->inputs[0] = input.plan;
  if (existing < map.columns.size()) return TimedPlan{node, column_of(*map.schema, existing)};
  *node = *appended(input.plan, map.columns, *map.schema, input.time);
  node->condition = map.condition;
  return timed_by_last_column(node);
}

Result<TimedPlan> EventTimes::of_union(const PlanNode& all) {
  std::vector<PlanPtr> inputs;
  for (const PlanPtr& input : all.inputs) {
    WEIR_TRY(const TimedPlan timed, of(input));
    WEIR_TRY(ExpressionPtr time, columnar::make_cast(timed.time, {columnar::TypeKind::kTimestamptz}));
    inputs.push_back(appended(timed.plan, columns_of(*input->schema), *all.schema, std::move(time)));
  }
  return timed_by_last_column(union_all(std::move(inputs)));
}

Result<EventTimes::TimedStep> EventTimes::of_inputs(const PlanNode& step, size_t inputs) {
  TimedStep timed{.step = std::make_shared<PlanNode>(step)};
  columnar::Schema schema;
  const auto add_original = [&] {
    schema.fields.push_back(step.schema->fields[timed.columns.size()]);
    timed.columns.push_back(column_of(schema, schema.fields.size() - 1));
  };
  for (size_t i = 0; i < step.inputs.size(); ++i) {
    const size_t first = schema.fields.size();
    const size_t width = step.inputs[i]->schema->fields.size();
    for (size_t column = 0; column < width; ++column) add_original();
    if (i >= inputs) continue;
    WEIR_TRY(const TimedPlan input, of(step.inputs[i]));
    timed.step->inputs[i] = input.plan;
    const std::vector<columnar::Field>& fields = input.plan->schema->fields;
    schema.fields.insert(schema.fields.end(), fields.begin() + static_cast<ptrdiff_t>(width), fields.end());
    std::vector<ExpressionPtr> shifted;
    for (size_t column = first; column < schema.fields.size(); ++column) shifted.push_back(column_of(schema, column));
    timed.times.push_back(input.time->substitute(shifted));
  }
  while (timed.columns.size() < step.schema->fields.size()) add_original();
  timed.step->schema = std::make_shared<const columnar::Schema>(std::move(schema));
  if (step.condition != nullptr) timed.step->condition = step.condition->substitute(timed.columns);
  return timed;
}

PlanPtr EventTimes::appended(PlanPtr input, std::vector<ExpressionPtr> columns, const columnar::Schema& schema,
                             ExpressionPtr time) {
  std::vector<std::string> names = names_of_fields(schema);
  std::string name;
  while (name.empty() || schema.find(name)) name = fmt::format("_event_time_{}", ++added_columns_);
  names.push_back(std::move(name));
  columns.push_back(std::move(time));
  return mapped(std::move(input), std::move(columns), std::move(names));
}

}  // namespace weir::sql
