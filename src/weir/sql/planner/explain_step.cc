#include "weir/sql/planner/explain_step.h"

#include <optional>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/sql/replayed_source.h"
#include "weir/sql/system_views.h"
#include "weir/streams/ops/time/time_steps.h"
#include "weir/streams/row_pattern.h"

namespace weir::sql {
namespace {

using streams::PlanNode;
using streams::StepState;

std::string with_alias(const std::string& text, const columnar::Field& field) {
  return text == field.name ? text : fmt::format("{} AS {}", text, field.name);
}

// The texts of `step.columns`, with or without the names of the output columns.
std::string column_list(const PlanNode& step, bool has_aliases) {
  std::string list;
  for (size_t i = 0; i < step.columns.size(); ++i) {
    if (i > 0) list += ", ";
    list += has_aliases ? with_alias(step.columns[i]->text(), step.schema->fields[i]) : step.columns[i]->text();
  }
  return list;
}

std::string explain_map(const PlanNode& step) {
  const std::string select = "select " + column_list(step, true);
  return step.condition == nullptr ? select : fmt::format("{} where {}", select, step.condition->text());
}

StepState general_group_state(const PlanNode& step) {
  const StepState state = streams::group_state(step, streams::is_append_only(*step.inputs.front()));
  return streams::window_of(step) ? StepState{StepState::Growth::kBounded, state.keeps, "one day after its window"} : state;
}

std::string explain_join(const PlanNode& step) {
  std::string text = step.keeps_left ? (step.keeps_right ? "full join" : "left join") : "join";
  for (const streams::JoinKey& key : step.join_keys) {
    text += fmt::format(" {} {} {} {}", &key == step.join_keys.data() ? "on" : "and", key.left->text(),
                        key.nulls_equal ? "IS NOT DISTINCT FROM" : "=", key.right->text());
  }
  return step.condition == nullptr ? text : fmt::format("{} where {}", text, step.condition->text());
}

std::string explain_unnest(const PlanNode& step) {
  return fmt::format("{}unnest {}{}", step.keeps_left ? "left join " : "", column_list(step, false),
                     step.has_ordinal ? " with ordinality" : "");
}

std::string explain_upsert(const PlanNode& step) {
  std::vector<std::string_view> key;
  key.reserve(step.key.size());
  for (const size_t column : step.key) key.push_back(step.schema->fields[column].name);
  return fmt::format("upsert by {}", fmt::join(key, ", "));
}

std::string explain_source(const PlanNode& step) {
  const LeafName name = parse_leaf_name(step.name);
  if (!name.as_of_us) return "source " + step.name;
  const columnar::Value time{{columnar::TypeKind::kTimestamptz}, *name.as_of_us};
  return fmt::format("source {} as of {}", name.relation, text_of(time));
}

std::string explain_time_filter(const PlanNode& step) {
  std::string text = "time filter";
  if (step.valid_from != nullptr) text += " from " + step.valid_from->text();
  if (step.valid_until != nullptr) text += " until " + step.valid_until->text();
  return text;
}

}  // namespace

std::string describe_step(const PlanNode& step) {
  if (step.method != nullptr) return step.method->describe(step);
  switch (step.kind) {
    case PlanNode::Kind::kSource: return explain_source(step);
    case PlanNode::Kind::kView: return step.name.empty() ? "single row" : "view " + std::string(system_view_of_leaf(step.name));
    case PlanNode::Kind::kMap: return explain_map(step);
    case PlanNode::Kind::kWindow: return streams::describe_window(step);
    case PlanNode::Kind::kGroup: return streams::describe_group(step);
    case PlanNode::Kind::kJoin: return explain_join(step);
    case PlanNode::Kind::kUnion: return "union all";
    case PlanNode::Kind::kUnnest: return explain_unnest(step);
    case PlanNode::Kind::kRank: return streams::describe_rank(step);
    case PlanNode::Kind::kUpsert: return explain_upsert(step);
    case PlanNode::Kind::kTimeFilter: return explain_time_filter(step);
    case PlanNode::Kind::kMatch: return streams::pattern_text(step);
  }
  WEIR_UNREACHABLE(static_cast<int>(step.kind));
}

StepState state_of_step(const PlanNode& step) {
  if (step.method != nullptr) return step.method->state(step);
  switch (step.kind) {
    case PlanNode::Kind::kGroup: return general_group_state(step);
    case PlanNode::Kind::kJoin: return {StepState::Growth::kPerRow, "all rows of both inputs"};
    case PlanNode::Kind::kRank: return {StepState::Growth::kPerRow, "all input rows"};
    case PlanNode::Kind::kUpsert: return {StepState::Growth::kPerKey, "one row per key"};
    default: return {};
  }
}

std::string state_text(const StepState& state) {
  if (state.keeps.empty()) return "";
  if (!state.until.empty()) return fmt::format("{}, expires {}", state.keeps, state.until);
  return state.growth == StepState::Growth::kBounded ? state.keeps : state.keeps + ", never expires";
}

std::string explain_step(const PlanNode& step) {
  const std::string state = state_text(state_of_step(step));
  return state.empty() ? describe_step(step) : fmt::format("{}; state: {}", describe_step(step), state);
}

}  // namespace weir::sql
