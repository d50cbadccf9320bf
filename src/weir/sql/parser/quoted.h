// Lexes quoted tokens: 'text', E'te\nxt', "name", $$text$$, $tag$text$tag$.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "weir/base/sql_state.h"

namespace weir::sql {

struct Quoted {
  std::string text;
  size_t end = 0;     // the offset after the closing quote
  std::string error;  // the error message; empty on success
  size_t error_offset = 0;
  std::string_view hint = {};
  SqlState state = SqlState::kSyntaxError;
};

// Reads the quoted token at offset `begin`. Returns nullopt if none starts there, as with $1.
std::optional<Quoted> read_quoted(std::string_view sql, size_t begin);

}  // namespace weir::sql
