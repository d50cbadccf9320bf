#include "weir/streams/row_pattern.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/columnar/time/time_text.h"
#include "weir/streams/plan_properties.h"

namespace weir::streams {

std::string PatternVariable::quantifier() const {
  if (least == most) return least == 1 ? "" : fmt::format("{{{}}}", least);
  std::string text = fmt::format("{{{},{}}}", least, most ? std::to_string(*most) : "");
  if (!most && least <= 1) text = least == 0 ? "*" : "+";
  if (most == 1) text = "?";
  return is_greedy ? text : text + "?";
}

std::string RowPattern::skip_text(std::string (*quote)(std::string_view)) const {
  if (skip == Skip::kToNextRow) return "TO NEXT ROW";
  if (skip == Skip::kPastLastRow) return "PAST LAST ROW";
  return (skip == Skip::kToFirst ? "TO FIRST " : "TO LAST ") + quote(variables[skip_variable].name);
}

std::string pattern_text(const PlanNode& step) {
  const RowPattern& pattern = *step.pattern;
  std::string text = "match pattern";
  for (const PatternVariable& variable : pattern.variables) text += " " + variable.name + variable.quantifier();
  if (pattern.within_us) text += " within " + columnar::interval_text({.microseconds = *pattern.within_us});
  for (const ExpressionPtr& key : step.columns) text += (&key == step.columns.data() ? " partition by " : ", ") + key->text();
  text += " order by " + step.inputs[0]->schema->fields[step.time_column].name;
  for (const auto& [value, order] : step.order) {
    text += fmt::format(", {}{}", value->text(), order.is_descending ? " DESC" : "");
    if (order.is_descending != order.has_nulls_first) text += order.has_nulls_first ? " NULLS FIRST" : " NULLS LAST";
  }
  text += " skip " + pattern.skip_text([](std::string_view name) { return std::string(name); });
  for (const PatternVariable& variable : pattern.variables) {
    text += fmt::format("{}{} as {}", &variable == pattern.variables.data() ? " define " : ", ", variable.name,
                        variable.condition->text());
  }
  return text;
}

std::optional<int64_t> match_delay_us(const PlanNode& step, size_t column) {
  const RowPattern& pattern = *step.pattern;
  const PatternValue& value = pattern.results[column];
  const std::optional<ShiftedColumn> time = value.aggregate ? std::nullopt : as_shifted_column(*value.argument);
  if (!time || time->column != step.time_column || time->shift_us != 0) return std::nullopt;
  if (value.offset >= (value.variable ? pattern.variables[*value.variable].least : 1)) return std::nullopt;  // it may be NULL
  // A match waits for those that began earlier. If all have the same length, these also end earlier.
  const bool has_one_length = std::ranges::all_of(pattern.variables, [](const auto& one) { return one.least == one.most; });
  const bool is_end = value.is_last_row() && (!value.variable || *value.variable + 1 == pattern.variables.size());
  return has_one_length && is_end ? 0 : pattern.within_us.value_or(0);
}

}  // namespace weir::streams
