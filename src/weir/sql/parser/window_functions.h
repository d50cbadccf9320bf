// The table functions that assign time windows.
#pragma once

#include <cstddef>
#include <string_view>

#include "weir/sql/parser/syntax.h"

namespace weir::sql {

struct WindowFunctionSyntax {
  std::string_view word;  // lowercase
  std::string_view name;  // as in messages
  std::string_view hint;  // shows the arguments
  bool has_slide;         // a slide or a step precedes the size
};

// In the order of WindowFunction.
inline constexpr WindowFunctionSyntax kWindowFunctionSyntax[] = {
    {"tumble", "TUMBLE", "use TUMBLE(relation, time_column, INTERVAL '1 hour')", false},
    {"hop", "HOP", "use HOP(relation, time_column, INTERVAL '5 minutes', INTERVAL '1 hour')", true},
    {"cumulate", "CUMULATE", "use CUMULATE(relation, time_column, INTERVAL '1 hour', INTERVAL '1 day')", true},
    {"session", "SESSION", "use SESSION(relation, time_column, INTERVAL '30 minutes')", false},
};

inline const WindowFunctionSyntax& syntax_of(WindowFunction function) {
  return kWindowFunctionSyntax[static_cast<size_t>(function)];
}

}  // namespace weir::sql
