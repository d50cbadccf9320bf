// Prints queries as SQL.
#include <algorithm>

#include <fmt/format.h>

#include "weir/sql/parser/match_syntax.h"
#include "weir/sql/parser/print.h"
#include "weir/sql/parser/window_functions.h"

namespace weir::sql {

namespace {

std::string print_columns(const std::vector<Identifier>& columns) {
  std::string out;
  for (const Identifier& column : columns) out += (out.empty() ? "" : ", ") + print_name(column.text);
  return columns.empty() ? out : fmt::format("({})", out);
}

std::string print_relation(const Relation& from);

std::string print_join(const Join& join) {
  constexpr std::string_view kKinds[] = {"JOIN", "LEFT JOIN", "RIGHT JOIN", "FULL JOIN"};
  if (join.is_comma_join) return fmt::format("{}, {}", print_relation(join.left), print_relation(join.right));
  const std::string_view prefix = join.is_natural ? "NATURAL " : join.is_as_of ? "ASOF " : "";
  const bool is_cross = join.condition == nullptr && join.using_columns.empty() && !join.is_natural;
  std::string out = fmt::format("({} {}{} {}", print_relation(join.left), prefix,
                                is_cross ? "CROSS JOIN" : kKinds[static_cast<size_t>(join.kind)], print_relation(join.right));
  if (join.condition != nullptr) out += " ON " + print(*join.condition);
  if (!join.using_columns.empty()) out += " USING " + print_columns(join.using_columns);
  return out + ")";
}

std::string print_time_window(const Relation& from) {
  const std::string input = from.query != nullptr ? fmt::format("({})", print(*from.query)) : print_name(from.name.text);
  std::string out = fmt::format("{}({}, {}", syntax_of(from.window_function).word, input, print_name(from.time_column.text));
  for (const Expr* const argument : {from.slide.get(), from.window.get()}) {
    if (argument != nullptr) out += ", " + print(*argument);
  }
  for (const ExprPtr& argument : from.alignment) out += ", " + print(*argument);
  return out + ")";
}

std::string print_match(const MatchRecognizeClause& match) {
  std::string out = match.partition.empty() ? "" : fmt::format("PARTITION BY {} ", print_list(match.partition));
  out += "ORDER BY " + print(match.order);
  std::string_view separator = " MEASURES ";
  for (const auto& [name, value] : match.measures)
    out += fmt::format("{}{} AS {}", std::exchange(separator, ", "), print(*value), print_name(name.text));
  std::vector<std::string> sequence;
  std::vector<std::string> definitions;
  for (const streams::PatternVariable& variable : match.pattern.variables) {
    if (const ExprPtr& condition = match.conditions[sequence.size()])
      definitions.push_back(fmt::format("{} AS {}", print_name(variable.name), print(*condition)));
    sequence.push_back(print_name(variable.name) + variable.quantifier());
  }
  return fmt::format(" MATCH_RECOGNIZE ({} AFTER MATCH SKIP {} PATTERN ({}){} DEFINE {})", out,
                     match.pattern.skip_text(print_name), fmt::join(sequence, " "),
                     match.within == nullptr ? "" : " WITHIN " + print(*match.within), fmt::join(definitions, ", "));
}

std::string print_relation(const Relation& from) {
  std::string out;
  if (from.join != nullptr)
    out = print_join(*from.join);
  else if (from.query != nullptr && from.window == nullptr)
    out = fmt::format("{}({})", from.is_lateral ? "LATERAL " : "", print(*from.query));
  else if (from.function != nullptr)
    out = print(*from.function) + (from.has_ordinal ? " WITH ORDINALITY" : "");
  else if (from.window != nullptr)
    out = print_time_window(from);
  else
    out = print_name(from.name.text);
  if (from.as_of != nullptr) out += fmt::format("{} AS OF {}", from.is_system_time ? " FOR SYSTEM_TIME" : "", print(*from.as_of));
  if (from.match != nullptr) out += print_match(*from.match);
  if (from.alias) out += fmt::format(" AS {}{}", print_name(from.alias->text), print_columns(from.column_names));
  return out;
}

std::string print_select(const Select& query) {
  std::string out = query.is_distinct ? "SELECT DISTINCT " : "SELECT ";
  if (!query.distinct_on.empty()) out += fmt::format("DISTINCT ON ({}) ", print_list(query.distinct_on));
  for (const SelectItem& item : query.items) {
    out += (&item == query.items.data() ? "" : ", ") + print(*item.value);
    if (item.name) out += " AS " + print_name(item.name->text);
  }
  const Relation& from = query.from;
  const bool has_from = from.join != nullptr || from.query != nullptr || from.function != nullptr || !from.name.text.empty();
  if (has_from) out += " FROM " + print_relation(from);
  if (query.where != nullptr) out += " WHERE " + print(*query.where);
  const bool has_distinct_sets = std::ranges::any_of(
      query.group_by, [](const ExprPtr& element) { return element->kind == Expr::Kind::kGroupingSets && element->is_distinct; });
  if (!query.group_by.empty()) out += (has_distinct_sets ? " GROUP BY DISTINCT " : " GROUP BY ") + print_list(query.group_by);
  if (query.having != nullptr) out += " HAVING " + print(*query.having);
  return out;
}

// ((a UNION b) EXCEPT c)
std::string print_set(const Select& query) {
  constexpr std::string_view kOperations[] = {"UNION", "INTERSECT", "EXCEPT"};
  std::string out;
  for (size_t i = 0; i < query.parts.size(); ++i) {
    const SetPart& part = query.parts[i];
    const std::string one = fmt::format("({})", print(*part.query));
    if (i == 0)
      out = one;
    else
      out = fmt::format("{}{}{} {}{} {}", i > 1 ? "(" : "", out, i > 1 ? ")" : "",
                        kOperations[static_cast<size_t>(part.operation)], part.is_all ? " ALL" : "", one);
  }
  return out;
}

}  // namespace

std::string print(const Select& query) {
  std::string out;
  for (const NamedQuery& named : query.with) {
    out += fmt::format("{}{}{} AS ({})", out.empty() ? "WITH " : ", ", print_name(named.name.text),
                       print_columns(named.column_names), print(*named.query));
  }
  if (!out.empty()) out += " ";
  if (!query.parts.empty()) {
    out += print_set(query);
  } else if (!query.rows.empty()) {
    out += "VALUES ";
    for (const std::vector<ExprPtr>& row : query.rows)
      out += fmt::format("{}({})", &row == query.rows.data() ? "" : ", ", print_list(row));
  } else {
    out += print_select(query);
  }
  if (!query.order.empty()) out += " ORDER BY " + print(query.order);
  if (query.limit != nullptr) out += " LIMIT " + print(*query.limit);
  if (query.offset != nullptr) out += " OFFSET " + print(*query.offset);
  return out;
}

}  // namespace weir::sql
