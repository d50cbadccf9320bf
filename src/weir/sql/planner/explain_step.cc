#include "weir/sql/planner/explain_step.h"

#include <cstdlib>
#include <optional>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/columnar/time/time_text.h"

namespace weir::sql {
namespace {

using streams::PlanNode;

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

std::string explain_time_window(const PlanNode& step) {
  const std::string& time = step.inputs.front()->schema->fields[step.time_column].name;
  const std::string size = columnar::interval_text({.microseconds = step.window_us});
  if (step.slide_us == 0) return fmt::format("tumbling window on {}, size {}", time, size);
  return fmt::format("hopping window on {}, size {}, slide {}", time, size,
                     columnar::interval_text({.microseconds = step.slide_us}));
}

std::string explain_group(const PlanNode& step) {
  std::string text = step.columns.empty() ? "aggregate" : "group by " + column_list(step, true);
  for (size_t i = 0; i < step.aggregates.size(); ++i) {
    text += i == 0 ? ": " : ", ";
    text += with_alias(step.aggregates[i].text(), step.schema->fields[step.columns.size() + i]);
  }
  if (step.columns.empty()) return text;
  return text + (streams::window_of(step) ? "; state: one entry per group, expires one day after its window"
                                          : "; state: one entry per group, never expires");
}

std::string explain_join(const PlanNode& step) {
  std::string text = step.keeps_left ? (step.keeps_right ? "full join" : "left join") : "join";
  for (const streams::JoinKey& key : step.join_keys) {
    text += fmt::format(" {} {} {} {}", &key == step.join_keys.data() ? "on" : "and", key.left->text(),
                        key.nulls_equal ? "IS NOT DISTINCT FROM" : "=", key.right->text());
  }
  return text + "; state: all rows of both inputs";
}

std::string explain_unnest(const PlanNode& step) {
  return fmt::format("{}unnest {}{}", step.keeps_left ? "left join " : "", column_list(step, false),
                     step.has_ordinal ? " with ordinality" : "");
}

std::string explain_frame_bound(const std::optional<int64_t>& rows, std::string_view unbounded) {
  if (!rows) return fmt::format("UNBOUNDED {}", unbounded);
  if (*rows == 0) return "CURRENT ROW";
  return fmt::format("{} {}", std::abs(*rows), *rows < 0 ? "PRECEDING" : "FOLLOWING");
}

std::string explain_window_function(const streams::RankFunction& function) {
  const auto& frame = function.frame;
  const bool is_whole_partition = !frame.end && function.kind == streams::RankFunction::Kind::kAggregate;
  if (!frame.counts_rows && !is_whole_partition) return function.name;
  return fmt::format("{} {} BETWEEN {} AND {}", function.name, frame.counts_rows ? "ROWS" : "RANGE",
                     explain_frame_bound(frame.begin, "PRECEDING"), explain_frame_bound(frame.end, "FOLLOWING"));
}

std::string explain_rank(const PlanNode& step) {
  std::string text = step.ranks.empty() ? "top-n" : "window";
  for (const streams::RankFunction& function : step.ranks) {
    text += (&function == step.ranks.data() ? " " : ", ") + explain_window_function(function);
  }
  if (!step.columns.empty()) text += " partition by " + column_list(step, false);
  for (const columnar::SortKey& key : step.order) {
    text += (&key == step.order.data() ? " order by " : ", ") + key.value->text();
    if (key.order.is_descending) text += " DESC";
    if (key.order.is_descending != key.order.has_nulls_first) text += key.order.has_nulls_first ? " NULLS FIRST" : " NULLS LAST";
  }
  if (step.first) text += fmt::format(" limit {}", *step.first);
  if (step.skipped > 0) text += fmt::format(" offset {}", step.skipped);
  return text + "; state: all input rows";
}

std::string explain_upsert(const PlanNode& step) {
  std::vector<std::string_view> key;
  key.reserve(step.key.size());
  for (const size_t column : step.key) key.push_back(step.schema->fields[column].name);
  return fmt::format("upsert by {}; state: one row per key, never expires", fmt::join(key, ", "));
}

}  // namespace

std::string explain_step(const PlanNode& step) {
  switch (step.kind) {
    case PlanNode::Kind::kSource: return "source " + step.name;
    case PlanNode::Kind::kView: return step.name.empty() ? "single row" : "view " + step.name;
    case PlanNode::Kind::kMap: return explain_map(step);
    case PlanNode::Kind::kWindow: return explain_time_window(step);
    case PlanNode::Kind::kGroup: return explain_group(step);
    case PlanNode::Kind::kJoin: return explain_join(step);
    case PlanNode::Kind::kUnion: return "union all";
    case PlanNode::Kind::kUnnest: return explain_unnest(step);
    case PlanNode::Kind::kRank: return explain_rank(step);
    case PlanNode::Kind::kUpsert: return explain_upsert(step);
  }
  WEIR_UNREACHABLE(static_cast<int>(step.kind));
}

}  // namespace weir::sql
