// The parts of INTERVAL DAY TO SECOND(3), which a TypeName has as its parameters.
#pragma once

#include <string_view>

#include "weir/sql/parser/query_syntax.h"

namespace weir::sql {

// Each is empty if it was omitted. A single field is both the first and the last.
struct IntervalModifiers {
  std::string_view first;
  std::string_view last;
  std::string_view precision;
};

inline IntervalModifiers interval_modifiers_of(const TypeName& type) {
  IntervalModifiers modifiers;
  for (const std::string& parameter : type.parameters) {
    (parameter[0] >= 'a' ? modifiers.last : modifiers.precision) = parameter;
    if (modifiers.first.empty()) modifiers.first = modifiers.last;
  }
  return modifiers;
}

}  // namespace weir::sql
