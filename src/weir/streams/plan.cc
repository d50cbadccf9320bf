#include "weir/streams/plan.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/base/assert.h"
#include "weir/columnar/time/time_text.h"
#include "weir/streams/row_pattern.h"
#include "weir/streams/step_method.h"

namespace weir::streams {
namespace {

using columnar::Field;
using columnar::TypeKind;

// The functions that follow produce stored text. Do not reword it: existing state would no longer open
// (tests/release/released/sql). `types`: include the types of everything that the state contains.
std::string expression_text(const std::string& text, const columnar::Type& type, const Field* named, bool types) {
  std::string shown = types ? fmt::format("{}::{}", text, name_of(type)) : text;
  if (named != nullptr && named->name != text) shown += fmt::format(" AS {}", named->name);
  return shown;
}

std::string columns_text(const PlanNode& node, bool types) {
  std::string text;
  for (size_t i = 0; i < node.columns.size(); ++i) {
    if (i > 0) text += ", ";
    text += expression_text(node.columns[i]->text(), node.columns[i]->type(), &node.schema->fields[i], types);
  }
  return text;
}

std::string map_text(const PlanNode& node, bool types) {
  std::string text = "select " + columns_text(node, types);
  if (node.condition) text += fmt::format(" where {}", node.condition->text());
  return text;
}

std::string window_text(const PlanNode& node) {
  const std::string& time = node.inputs.front()->schema->fields[node.time_column].name;
  const std::string size = columnar::interval_text({.microseconds = node.window_us});
  if (node.slide_us == 0) return fmt::format("windows of {} by {}", size, time);
  return fmt::format("windows of {} every {} by {}", size, columnar::interval_text({.microseconds = node.slide_us}), time);
}

std::string group_text(const PlanNode& node, bool types) {
  std::string text = node.columns.empty() ? "total" : "group by " + columns_text(node, types);
  for (size_t i = 0; i < node.aggregates.size(); ++i) {
    const columnar::Aggregate& aggregate = node.aggregates[i];
    text += i == 0 ? ": " : ", ";
    text += expression_text(aggregate.text(), aggregate.type, &node.schema->fields[node.columns.size() + i], types);
    if (types && aggregate.argument) text += fmt::format(" of {}", name_of(aggregate.argument->type()));
  }
  if (types || node.columns.empty()) return text;
  if (window_of(node)) return text + "; state goes a day after the window";
  std::string each;
  for (const ExpressionPtr& column : node.columns) each += (each.empty() ? "" : ", ") + column->text();
  return text + fmt::format("; state grows with the number of {}, for ever", each);
}

std::string join_text(const PlanNode& node, bool types) {
  const std::string_view kind = node.keeps_left ? (node.keeps_right ? "full join" : "left join") : "join";
  std::string text(kind);
  for (const JoinKey& key : node.join_keys) {
    text += &key == node.join_keys.data() ? " on " : " and ";
    text += fmt::format("{} {} {}", key.left->text(), key.nulls_equal ? "is" : "=", key.right->text());
    if (types) text += fmt::format("::{}", name_of(key.left->type()));
  }
  return types ? text : text + "; keeps the rows of both sides";
}

std::string expand_text(const PlanNode& node, bool types) {
  std::string text = "a row for each element of";
  for (const ExpressionPtr& array : node.columns) {
    text += fmt::format("{} {}", &array == node.columns.data() ? "" : ",",
                        expression_text(array->text(), array->type(), nullptr, types));
  }
  if (node.has_ordinal) text += ", numbered";
  return node.keeps_left ? text + ", or the row alone" : text;
}

std::string order_text(const PlanNode& node) {
  std::string text;
  for (const columnar::SortKey& key : node.order) {
    text += fmt::format("{}{}{}", text.empty() ? "" : ", ", key.value->text(), key.order.is_descending ? " DESC" : "");
    if (key.order.is_descending != key.order.has_nulls_first) text += key.order.has_nulls_first ? " NULLS FIRST" : " NULLS LAST";
  }
  return text;
}

std::string rank_text(const PlanNode& node, bool types) {
  std::string text = "rank";
  if (node.first) text = fmt::format("first {}", *node.first);
  if (node.skipped > 0) text += fmt::format(" behind {}", node.skipped);
  for (const RankFunction& rank : node.ranks) {
    text += fmt::format("{}{}", &rank == node.ranks.data() ? ": " : ", ", rank.text());
    if (types) text += fmt::format("::{}", name_of(rank.type));
  }
  for (const ExpressionPtr& key : node.columns) {
    text += fmt::format("{}{}", &key == node.columns.data() ? " for each " : ", ",
                        expression_text(key->text(), key->type(), nullptr, types));
  }
  if (!node.order.empty()) text += " by " + order_text(node);
  return types ? text : text + "; keeps all rows";
}

std::string latest_text(const PlanNode& node, bool types) {
  std::string text = "newest of each ";
  for (size_t i = 0; i < node.key.size(); ++i) text += (i == 0 ? "" : ", ") + node.schema->fields[node.key[i]].name;
  if (!types) return text + "; state grows with their number, for ever";
  for (const Field& field : node.schema->fields) text += fmt::format(" {}::{}", field.name, name_of(field.type));
  return text;
}

std::string kind_text(const PlanNode& node, bool types) {
  switch (node.kind) {
    case PlanNode::Kind::kSource: return "source " + node.name;
    case PlanNode::Kind::kView: return node.name.empty() ? "one row" : "view " + node.name;
    case PlanNode::Kind::kMap: return map_text(node, types);
    case PlanNode::Kind::kWindow: return window_text(node);
    case PlanNode::Kind::kGroup: return group_text(node, types);
    case PlanNode::Kind::kJoin: return join_text(node, types);
    case PlanNode::Kind::kUnion: return "all rows of";
    case PlanNode::Kind::kUnnest: return expand_text(node, types);
    case PlanNode::Kind::kRank: return rank_text(node, types);
    case PlanNode::Kind::kUpsert: return latest_text(node, types);
    case PlanNode::Kind::kTimeFilter: return "time filter";
    case PlanNode::Kind::kMatch: return pattern_text(node);
  }
  WEIR_UNREACHABLE(static_cast<int>(node.kind));
}

// The attributes that plans have from planner version 5 on.
std::string attributes_text(const PlanNode& node) {
  std::string text;
  const auto add = [&](std::string_view name, const ExpressionPtr& value) {
    if (value != nullptr) text += fmt::format("; {} {}", name, value->text());
  };
  if (node.window_kind == PlanNode::WindowKind::kCumulate) text += "; cumulate";
  if (node.window_kind == PlanNode::WindowKind::kSession) text += "; session";
  if (!node.time_zone.empty()) text += "; zone " + node.time_zone;
  if (const WindowCalendar& calendar = node.calendar; calendar != WindowCalendar{}) {
    text += fmt::format("; calendar {:d} {:d} {:d} offset {} {}", calendar.has_size_in_months, calendar.has_slide_in_months,
                        calendar.follows_clock, calendar.offset_months, calendar.offset_us);
  }
  if (node.kind == PlanNode::Kind::kJoin) add("condition", node.condition);
  if (node.method != nullptr && node.keeps_right && !node.keeps_left) text += "; right";
  if (node.temporal) {
    text += fmt::format("; temporal {} {:d} {:d}", static_cast<int>(node.temporal->kind), node.temporal->is_strict,
                        node.temporal->is_forward);
    add("left time", node.temporal->left_time);
    add("right time", node.temporal->right_time);
  }
  add("from", node.valid_from);
  add("until", node.valid_until);
  add("ttl time", node.ttl_time);
  if (node.ttl_us != 0) text += fmt::format("; ttl {}", node.ttl_us);
  for (const RankFunction& rank : node.ranks) {
    if (node.method == nullptr && rank.frame.begin_offset == nullptr && rank.frame.end_offset == nullptr) continue;
    text += fmt::format("; frame {} {}", rank.frame.begin.has_value(), rank.frame.end.has_value());
    add("begin", rank.frame.begin_offset);
    add("end", rank.frame.end_offset);
  }
  if (node.method != nullptr) text += "; method " + node.method->stored_text(node);
  if (node.compares_json_by_value) text += "; json by value";
  if (node.is_shared) text += "; shared";
  return text;
}

std::string step_text(const PlanNode& node, bool types) { return kind_text(node, types) + attributes_text(node); }

void add_steps(std::string& text, const PlanNode& node, size_t depth, bool types) {
  text.append(2 * depth, ' ');
  text += step_text(node, types) + "\n";
  for (const PlanPtr& input : node.inputs) add_steps(text, *input, depth + 1, types);
}

// The size of the longest window in the subtree of `node`; 0 if it has none.
int64_t longest_window_us(const PlanNode& node) {
  int64_t longest = node.kind == PlanNode::Kind::kWindow ? node.window_us : 0;
  for (const PlanPtr& input : node.inputs) longest = std::max(longest, longest_window_us(*input));
  return longest;
}

}  // namespace

std::string RankFunction::text() const {
  std::string text = name;
  if (frame.counts_rows) {
    const auto edge = [](const std::optional<int64_t>& rows) { return rows ? fmt::format("{}", *rows) : std::string("all"); };
    text += fmt::format(" over rows {} to {}", edge(frame.begin), edge(frame.end));
  } else if (!frame.end && kind == Kind::kAggregate) {
    text += " over all";
  }
  return text;
}

SchemaPtr source_schema(std::vector<Field> declared) {
  declared.push_back({"_key", {TypeKind::kText}});
  declared.push_back({"_partition", {TypeKind::kInteger}});
  declared.push_back({"_offset", {TypeKind::kBigint}});
  declared.push_back({"_timestamp", {TypeKind::kTimestamptz}});
  // If a declared column has this name, the hidden column is inaccessible.
  const bool is_taken = std::ranges::find(declared, "_headers", &Field::name) != declared.end();
  declared.push_back({is_taken ? "?headers?" : "_headers", {TypeKind::kJsonb}});
  return std::make_shared<const columnar::Schema>(columnar::Schema{std::move(declared)});
}

bool is_append_only(const PlanNode& plan) {
  switch (plan.kind) {
    case PlanNode::Kind::kMatch:
    case PlanNode::Kind::kSource: return true;
    case PlanNode::Kind::kView:
    case PlanNode::Kind::kGroup: return false;
    case PlanNode::Kind::kRank:
    case PlanNode::Kind::kTimeFilter:
    case PlanNode::Kind::kUpsert: return false;
    case PlanNode::Kind::kJoin:
      if (plan.keeps_left || plan.keeps_right || plan.temporal) return false;
      [[fallthrough]];
    case PlanNode::Kind::kMap:
    case PlanNode::Kind::kWindow:
    case PlanNode::Kind::kUnnest:
    case PlanNode::Kind::kUnion:
      return std::ranges::all_of(plan.inputs, [](const PlanPtr& input) { return is_append_only(*input); });
  }
  WEIR_UNREACHABLE(static_cast<int>(plan.kind));
}

std::string text_of(const PlanNode& plan) {
  std::string text;
  add_steps(text, plan, 0, false);
  return text;
}

std::string state_text_of(const PlanNode& plan) {
  std::string text;
  add_steps(text, plan, 0, true);
  return text;
}

std::string step_text_of(const PlanNode& step) { return step_text(step, true); }

std::optional<int64_t> window_of(const PlanNode& group) {
  if (!group.window_key) return std::nullopt;
  const int64_t window_us = longest_window_us(group);
  return window_us > 0 ? std::optional(window_us) : std::nullopt;
}

}  // namespace weir::streams
