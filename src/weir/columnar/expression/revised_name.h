// The names in plan texts of the functions whose results depend on ZoneContext::handles_edge_cases.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "weir/base/is_among.h"
#include "weir/columnar/expression/expression.h"
#include "weir/columnar/functions/pair_statistics.h"
#include "weir/columnar/time/session_zone.h"

namespace weir::columnar {

// The two definitions have different names, so that they never share state. Stored plans depend on this list.
inline std::string revised_name(std::string_view name, std::span<const ExpressionPtr> arguments, const ZoneContext& context) {
  if (!context.handles_edge_cases || arguments.empty()) return std::string(name);
  constexpr std::string_view kRevised[] = {"degrees", "parse_ident", "to_date"};
  const TypeKind first = arguments[0]->type().kind;
  const bool is_revised = is_among(kRevised, name) || find_pair_statistic(name) != nullptr ||
                          (name == "to_char" && !has_date(first)) || (name == "to_timestamp" && first == TypeKind::kText) ||
                          (name == "generate_series" && first == TypeKind::kNumeric);
  return std::string(name) + (is_revised ? "_v2" : "");
}

}  // namespace weir::columnar
