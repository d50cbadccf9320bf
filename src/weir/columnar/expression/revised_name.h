// The names in plan texts of the functions whose results depend on the rules of planner version 7 in ZoneContext.
#pragma once

#include <algorithm>
#include <span>
#include <string>
#include <string_view>

#include "weir/columnar/expression/expression.h"
#include "weir/columnar/functions/pair_statistics.h"
#include "weir/columnar/functions/regex_syntax.h"
#include "weir/columnar/json/json_parts.h"
#include "weir/columnar/time/session_zone.h"

namespace weir::columnar {

inline bool may_force_greediness(std::string_view name, std::span<const ExpressionPtr> arguments) {
  if ((!name.starts_with("regexp_") && name != "substring") || arguments[1]->type().kind != TypeKind::kText) return false;
  const Value* const pattern = arguments[1]->literal();
  return pattern == nullptr || (!pattern->is_null() && std::get<std::string>(pattern->datum).contains(kForcedGreediness));
}

inline bool may_have_wide_json_number(const ExpressionPtr& argument) {
  const Value* const known = argument->literal();
  if (argument->type().kind != TypeKind::kJsonb) return argument->type().element == TypeKind::kJsonb;
  return known == nullptr || (!known->is_null() && has_wide_json_number(std::get<std::string>(known->datum)));
}

// The two definitions have different names, so that they never share state. Stored plans depend on this list.
inline std::string revised_name(std::string_view name, std::span<const ExpressionPtr> arguments, const ZoneContext& context) {
  constexpr std::string_view kComparisons[] = {"=", "<>", "<", "<=", ">", ">=", "@>", "<@", "&&"};
  if (context.compares_json_by_value && std::ranges::contains(kComparisons, name) &&
      std::ranges::all_of(arguments, may_have_wide_json_number))
    return std::string(name) + "_v2";
  if (!context.handles_edge_cases || arguments.empty()) return std::string(name);
  constexpr std::string_view kRevised[] = {"degrees", "parse_ident", "to_date"};
  const TypeKind first = arguments[0]->type().kind;
  const bool is_revised = std::ranges::contains(kRevised, name) || may_force_greediness(name, arguments) ||
                          find_pair_statistic(name) != nullptr || (name == "to_char" && !has_date(first)) ||
                          (name == "to_timestamp" && first == TypeKind::kText) ||
                          (name == "generate_series" && first == TypeKind::kNumeric);
  return std::string(name) + (is_revised ? "_v2" : "");
}

}  // namespace weir::columnar
