// The canonical text in which jsonb values are stored. It is the text that PostgreSQL prints: {"a": 1.50, "bb": [true, null]}.
// Two values are equal if their texts are, apart from the spelling of numbers (json_parts.h).
//
// Format:
// - Keys are sorted by length, then by bytes. Of duplicate keys, the last one wins.
// - Numbers have no exponent and keep their scale. A number of more than 38 digits stays as written.
// - Strings escape only quotes, backslashes and control characters.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace weir::columnar {

// Returns nullopt if `json` is invalid or exceeds the parser's nesting limit.
std::optional<std::string> jsonb_text(std::string_view json);
// Whether `json`, which can be invalid, exceeds the nesting limit, and the error message for that.
bool is_json_too_deep(std::string_view json);
std::string json_depth_message();
// Appends `text` as a quoted JSON string.
void append_json_string(std::string& out, std::string_view text);
// Decodes the escapes in `written`, the contents of a JSON string without its quotes. Returns false on an invalid escape.
bool append_unescaped(std::string& out, std::string_view written);

}  // namespace weir::columnar
