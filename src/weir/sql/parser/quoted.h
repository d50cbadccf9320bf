// What stands between quotes: 'text', E'te\nxt', "name", $$text$$, $tag$text$tag$.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "weir/base/sql_state.h"

namespace weir::sql {

struct Quoted {
  std::string text;
  size_t end = 0;       // behind the closing quote
  std::string problem;  // not empty: it cannot be read
  size_t problem_at = 0;
  std::string_view hint = {};
  SqlState state = SqlState::kSyntaxError;
};

// `sql` at `begin`; nothing when no quote begins there ($1).
std::optional<Quoted> read_quoted(std::string_view sql, size_t begin);

}  // namespace weir::sql
