#include "weir/sql/flink/flink_query.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/sql/planner/columns.h"
#include "weir/streams/row_pattern.h"

namespace weir::sql::flink {
namespace {

using streams::PlanNode;

// A step as something to select from.
struct FromItem {
  std::string text;
  Columns columns;
  // Below a group: the window's start and end. Flink closes windows only for a group that has both as keys.
  Columns window_bounds = {};
};

Columns qualified(std::string_view alias, Columns columns) {
  for (std::string& column : columns) {
    if (!column.empty()) column = fmt::format("{}.{}", alias, column);
  }
  return columns;
}

Result<Columns> expressions_of(const std::vector<columnar::ExpressionPtr>& expressions, const Columns& columns) {
  Columns texts;
  for (const columnar::ExpressionPtr& expression : expressions) {
    WEIR_TRY(texts.emplace_back(), expression_of(*expression, columns));
  }
  return texts;
}

Result<std::string> pattern_value_of(const streams::RowPattern& pattern, const streams::PatternValue& value, Columns columns) {
  for (std::string& column : columns) {
    if (value.variable && !column.empty())
      column = fmt::format("{}.{}", identifier(pattern.variables[*value.variable].name), column);
  }
  const columnar::ExpressionPtr& operand = value.aggregate ? value.aggregate->argument : value.argument;
  std::vector<size_t> read;
  if (operand != nullptr) operand->collect_columns(read);
  if (value.variable && read.empty() && (!value.aggregate || value.aggregate->filter == nullptr))
    return unsupported("a constant over the rows of a pattern variable");
  if (value.aggregate) {
    if (value.aggregate->is_distinct || value.aggregate->filter != nullptr)
      return unsupported("DISTINCT or FILTER in MATCH_RECOGNIZE");
    return aggregate_of(*value.aggregate, columns);
  }
  WEIR_TRY(const std::string argument, expression_of(*value.argument, columns));
  return fmt::format("{}({}, {})", value.is_first ? "FIRST" : "LAST", argument, value.offset);
}

// From AFTER MATCH to the end of DEFINE.
Result<std::string> pattern_clauses(const streams::RowPattern& pattern, const Columns& input) {
  Columns sequence;
  Columns definitions;
  bool follows_greedy = false;
  for (const streams::PatternVariable& variable : pattern.variables) {
    if (follows_greedy && variable.least == 0) return unsupported("an optional pattern variable after a greedy one");
    if (variable.quantifier() == "??") return unsupported("the quantifier ??");
    follows_greedy = variable.is_possessive();
    sequence.push_back(identifier(variable.name) + variable.quantifier());
    Columns values;
    for (const streams::PatternValue& value : variable.values) {
      WEIR_TRY(values.emplace_back(), pattern_value_of(pattern, value, input));
    }
    WEIR_TRY(const std::string condition, expression_of(*variable.condition, values));
    definitions.push_back(fmt::format("{} AS {}", identifier(variable.name), condition));
  }
  WEIR_TRY(const std::string within, interval_literal(pattern.within_us.value_or(0)));
  return fmt::format("AFTER MATCH SKIP {}\n  PATTERN ({}) WITHIN {}\n  DEFINE {}", pattern.skip_text(identifier),
                     fmt::join(sequence, " "), within, fmt::join(definitions, ",\n    "));
}

// Returns `from`, whose columns are `input`, with a MATCH_RECOGNIZE clause. Adds the names of the step's columns to `results`.
Result<std::string> match_relation(const streams::PlanNode& step, std::string from, const Columns& input, Columns& results) {
  for (const columnar::ExpressionPtr& key : step.columns) {
    WEIR_TRY(results.emplace_back(), expression_of(*key, input));
  }
  const std::string partition = results.empty() ? "" : fmt::format("PARTITION BY {} ", fmt::join(results, ", "));
  std::string order = input[step.time_column];
  for (const columnar::SortKey& key : step.order) {
    WEIR_TRY(const std::string value, expression_of(*key.value, input));
    // Flink has no NULLS FIRST or NULLS LAST here.
    if (value != "`_partition`" && value != "`_offset`") {
      const std::string is_null = identifier(fmt::format("$null{}", &key - step.order.data()));
      from = fmt::format("(SELECT *, {} IS NULL AS {} FROM {})", value, is_null, from);
      order += fmt::format(", {}{}", is_null, key.order.has_nulls_first ? " DESC" : "");
    }
    order += fmt::format(", {}{}", value, key.order.is_descending ? " DESC" : "");
  }
  Columns measures;
  for (size_t i = results.size(); i < step.pattern->results.size(); ++i) {
    WEIR_TRY(const std::string value, pattern_value_of(*step.pattern, step.pattern->results[i], input));
    results.push_back(identifier(fmt::format("$measure{}", i)));
    measures.push_back(fmt::format("{} AS {}", measures.empty() ? "MATCH_ROWTIME()" : value, results.back()));
  }
  WEIR_TRY(const std::string rest, pattern_clauses(*step.pattern, input));
  return fmt::format("{} MATCH_RECOGNIZE (\n  {}ORDER BY {}\n  MEASURES {}\n  {})", from, partition, order,
                     fmt::join(measures, ",\n    "), rest);
}

class QueryWriter {
 public:
  QueryWriter(std::string_view name, const Relations& relations, ScriptPart& part)
      : name_(name), relations_(relations), part_(part) {}

  Result<FromItem> step(const PlanNode& node) {
    switch (node.kind) {
      case PlanNode::Kind::kSource:
      case PlanNode::Kind::kView:
        if (node.name.empty()) return FromItem{"(VALUES (0))", {}};
        return relation(node.name);
      case PlanNode::Kind::kUpsert: return relation(node.inputs[0]->name);
      case PlanNode::Kind::kMap: return map(node);
      case PlanNode::Kind::kWindow: return window(node, nullptr);
      case PlanNode::Kind::kGroup: return group(node);
      case PlanNode::Kind::kJoin: return join(node);
      case PlanNode::Kind::kUnion: return union_all(node);
      case PlanNode::Kind::kRank: return top_n(node);
      case PlanNode::Kind::kMatch: return match(node);
      case PlanNode::Kind::kUnnest: return unsupported("VALUES or a set-returning function");
      case PlanNode::Kind::kTimeFilter: return unsupported("a condition on now()");
    }
    WEIR_UNREACHABLE(static_cast<int>(node.kind));
  }

  // Defines a view that selects `values` under the names of `schema`. `rest` begins with the FROM item.
  FromItem view(const std::string& name, const columnar::Schema& schema, const Columns& values, std::string_view rest,
                const Columns& window_bounds = {}) {
    FromItem item{identifier(name), {}};
    std::vector<std::string> list;
    const auto add = [&](const std::string& value, std::string_view as, Columns& to) {
      to.push_back(value.empty() ? "" : identifier(as));
      if (!value.empty()) list.push_back(value == to.back() ? value : fmt::format("{} AS {}", value, to.back()));
    };
    for (size_t i = 0; i < values.size(); ++i) add(values[i], schema.fields[i].name, item.columns);
    for (const std::string& bound : window_bounds) {
      const auto selected = std::ranges::find(values, bound);
      if (selected == values.end())
        add(bound, item.window_bounds.empty() ? "$window_start" : "$window_end", item.window_bounds);
      else
        item.window_bounds.push_back(item.columns[static_cast<size_t>(selected - values.begin())]);
    }
    if (list.empty()) list.emplace_back("0 AS `$none`");
    part_.statements.push_back(
        fmt::format("CREATE TEMPORARY VIEW {} AS\nSELECT\n  {}\nFROM {}", item.text, fmt::join(list, ",\n  "), rest));
    return item;
  }

 private:
  FromItem helper(const PlanNode& node, const Columns& values, std::string_view rest, const Columns& window_bounds = {}) {
    return view(fmt::format("{}${}", name_, ++helpers_), *node.schema, values, rest, window_bounds);
  }

  Result<FromItem> relation(const std::string& name) const {
    const auto found = relations_.find(name);
    if (found == relations_.end()) return unsupported(fmt::format("its input \"{}\"", name));
    return FromItem{identifier(name), found->second};
  }

  Result<FromItem> map(const PlanNode& node) {
    WEIR_TRY(FromItem input, step(*node.inputs[0]));
    WEIR_TRY(const Columns values, expressions_of(node.columns, input.columns));
    if (node.condition != nullptr) {
      WEIR_TRY(const std::string condition, expression_of(*node.condition, input.columns));
      input.text += "\nWHERE " + condition;
    }
    return helper(node, values, input.text, input.window_bounds);
  }

  // `reader` is the group directly above the window, or null.
  Result<FromItem> window(const PlanNode& node, const PlanNode* reader) {
    if (!node.time_zone.empty()) return unsupported("a window in a time zone");
    if (node.calendar.has_size_in_months) return unsupported("a window of months, quarters or years");
    if (node.calendar.offset_us != 0) return unsupported("a window of calendar weeks or with an offset");
    WEIR_TRY(FromItem input, step(*node.inputs[0]));
    WEIR_TRY(std::string intervals, interval_literal(node.window_us));
    std::string_view function = "TUMBLE";
    if (node.window_kind == PlanNode::WindowKind::kSession) {
      function = "SESSION";
      WEIR_TRY(const Columns keys, session_keys(reader, input.columns));
      if (!keys.empty()) input.text += fmt::format(" PARTITION BY ({})", fmt::join(keys, ", "));
    } else if (node.slide_us != 0) {
      if (node.window_us % node.slide_us != 0) return unsupported("a window whose length is not a multiple of its slide");
      function = node.window_kind == PlanNode::WindowKind::kCumulate ? "CUMULATE" : "HOP";
      WEIR_TRY(const std::string slide, interval_literal(node.slide_us));
      intervals = fmt::format("{}, {}", slide, intervals);
    }
    FromItem item{
        fmt::format("TABLE({}(TABLE {}, DESCRIPTOR({}), {}))", function, input.text, input.columns[node.time_column], intervals),
        input.columns,
        {identifier("window_start"), identifier("window_end")}};
    item.columns.insert(item.columns.end(), item.window_bounds.begin(), item.window_bounds.end());
    return item;
  }

  static Result<Columns> session_keys(const PlanNode* group, const Columns& columns) {
    if (group == nullptr) return unsupported("SESSION with a condition or an expression before its GROUP BY");
    Columns keys;
    for (const columnar::ExpressionPtr& key : group->columns) {
      const std::optional<size_t> column = as_column(*key);
      if (!column) return unsupported("SESSION that is grouped by an expression");
      if (*column < columns.size()) keys.push_back(columns[*column]);
    }
    return keys;
  }

  Result<FromItem> group(const PlanNode& node) {
    const PlanNode& below = *node.inputs[0];
    WEIR_TRY(FromItem input, below.kind == PlanNode::Kind::kWindow ? window(below, &node) : step(below));
    WEIR_TRY(Columns keys, expressions_of(node.columns, input.columns));
    Columns values = keys;
    for (const columnar::Aggregate& aggregate : node.aggregates) {
      WEIR_TRY(values.emplace_back(), aggregate_of(aggregate, input.columns));
    }
    if (std::ranges::find_first_of(keys, input.window_bounds) != keys.end()) {
      part_.differences.emplace("Flink emits a window once, when the watermark passes its end, and drops later rows.");
      for (const std::string& bound : input.window_bounds) {
        if (std::ranges::find(keys, bound) == keys.end()) keys.push_back(bound);
      }
    }
    if (keys.empty())
      part_.differences.emplace("Flink has no row for an aggregate over no rows.");
    else
      input.text += fmt::format("\nGROUP BY {}", fmt::join(keys, ", "));
    return helper(node, values, input.text);
  }

  Result<FromItem> join(const PlanNode& node) {
    if (node.temporal)
      return unsupported(node.temporal->kind == streams::TemporalMatch::Kind::kAsOf ? "ASOF JOIN"
                                                                                    : "this use of FOR SYSTEM_TIME AS OF");
    WEIR_TRY(const FromItem left, step(*node.inputs[0]));
    WEIR_TRY(const FromItem right, step(*node.inputs[1]));
    const Columns left_columns = qualified("l", left.columns);
    const Columns right_columns = qualified("r", right.columns);
    Columns both = left_columns;
    both.insert(both.end(), right_columns.begin(), right_columns.end());
    Columns conditions;
    for (const streams::JoinKey& key : node.join_keys) {
      WEIR_TRY(const std::string a, expression_of(*key.left, left_columns));
      WEIR_TRY(const std::string b, expression_of(*key.right, right_columns));
      conditions.push_back(fmt::format("{} {} {}", a, key.nulls_equal ? "IS NOT DISTINCT FROM" : "=", b));
    }
    if (node.condition != nullptr) {
      WEIR_TRY(conditions.emplace_back(), expression_of(*node.condition, both));
    }
    if (conditions.empty()) conditions.emplace_back("TRUE");
    const std::string_view kind = node.keeps_left ? (node.keeps_right ? "FULL " : "LEFT ") : (node.keeps_right ? "RIGHT " : "");
    return helper(node, both,
                  fmt::format("{} AS l\n{}JOIN {} AS r ON {}", left.text, kind, right.text, fmt::join(conditions, " AND ")));
  }

  Result<FromItem> union_all(const PlanNode& node) {
    Columns branches;
    Columns columns;
    for (const streams::PlanPtr& input : node.inputs) {
      WEIR_TRY(const FromItem item, step(*input));
      const FromItem branch = helper(node, item.columns, item.text);
      branches.push_back("SELECT * FROM " + branch.text);
      columns = branch.columns;
    }
    return helper(node, columns, fmt::format("({})", fmt::join(branches, " UNION ALL ")));
  }

  Result<FromItem> match(const PlanNode& node) {
    WEIR_TRY(const FromItem input, step(*node.inputs[0]));
    Columns values;
    WEIR_TRY(const std::string matches, match_relation(node, input.text, input.columns, values));
    part_.differences.emplace("If the rows of a match fit its variables in several ways, Flink may choose another than Weir.");
    return helper(node, values, matches);
  }

  // Flink supports ROW_NUMBER() over any order only if a condition limits it.
  Result<FromItem> top_n(const PlanNode& node) {
    for (const streams::RankFunction& rank : node.ranks) {
      if (rank.kind != streams::RankFunction::Kind::kRowNumber || !node.first)
        return unsupported("the window function " + rank.name);
    }
    if (!node.first) return unsupported("OFFSET without LIMIT");
    if (node.order.empty()) return unsupported("LIMIT or DISTINCT ON without ORDER BY");
    WEIR_TRY(const FromItem input, step(*node.inputs[0]));
    WEIR_TRY(const Columns partition, expressions_of(node.columns, input.columns));
    Columns order;
    for (const columnar::SortKey& key : node.order) {
      WEIR_TRY(const std::string value, expression_of(*key.value, input.columns));
      order.push_back(fmt::format("{} {} NULLS {}", value, key.order.is_descending ? "DESC" : "ASC",
                                  key.order.has_nulls_first ? "FIRST" : "LAST"));
    }
    part_.differences.emplace("Among rows with equal sort keys, Flink may keep other rows than Weir.");
    const std::string partition_by = partition.empty() ? "" : fmt::format("PARTITION BY {} ", fmt::join(partition, ", "));
    Columns values = input.columns;
    values.resize(node.schema->fields.size(), "`$rank`");
    return helper(
        node, values,
        fmt::format("(SELECT *, ROW_NUMBER() OVER ({}ORDER BY {}) AS `$rank` FROM {})\nWHERE {}`$rank` <= {}", partition_by,
                    fmt::join(order, ", "), input.text, node.skipped == 0 ? "" : fmt::format("`$rank` > {} AND ", node.skipped),
                    node.skipped + *node.first));
  }

  std::string_view name_;
  const Relations& relations_;
  ScriptPart& part_;
  size_t helpers_ = 0;
};

}  // namespace

Result<Columns> add_view(std::string_view name, const PlanNode& plan, const Relations& relations, ScriptPart& part) {
  QueryWriter writer(name, relations, part);
  WEIR_TRY(const FromItem item, writer.step(plan));
  for (size_t i = 0; i < item.columns.size(); ++i) {
    const columnar::Field& field = plan.schema->fields[i];
    if (item.columns[i].empty()) return unsupported(fmt::format("column {} of type {}", field.name, name_of(field.type)));
  }
  return writer.view(std::string(name), *plan.schema, item.columns, item.text).columns;
}

}  // namespace weir::sql::flink
