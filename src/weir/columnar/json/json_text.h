// JSON as jsonb holds it: one text for one value, the one that PostgreSQL prints: {"a": 1.50, "bb": [true, null]}.
//
// Rules    - keys by length, then by bytes; each once: the last one counts
//          - numbers without exponent, their fractions as written (beyond 38 digits: all as written)
//          - in strings only quotes, backslashes and control characters are escaped
// Two jsonb are equal when their texts are, but for zeros at the end of fractions: see json_parts.h.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace weir::columnar {

// Nothing when it is no JSON, or nested too deep for the parser.
std::optional<std::string> jsonb_text(std::string_view json);
// A text as a JSON string, with its quotes.
void append_json_string(std::string& out, std::string_view text);
// The characters of a JSON string, of which `written` is what stands between the quotes. False: an escape is none.
bool append_unescaped(std::string& out, std::string_view written);

}  // namespace weir::columnar
