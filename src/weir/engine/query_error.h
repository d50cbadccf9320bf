// Builds the errors of running queries that have a hint.
#pragma once

#include <string>
#include <string_view>

#include "weir/base/sql_state.h"

namespace weir::engine {

// The message is "summary. Hint." `hint` is a sentence, or empty.
inline Error query_error(SqlState state, const std::string& summary, std::string_view hint) {
  return Error(state, hint.empty() ? summary : summary + ". " + std::string(hint))
      .with(SqlDetail{.summary = summary, .hint = std::string(hint)});
}

}  // namespace weir::engine
