// Converts common JSON to its canonical text (json_text.h) in one pass, without a tree.
#pragma once

#include <string>
#include <string_view>

namespace weir::columnar::detail {

// Writes the canonical text to `out`, which must be empty. Returns false, and leaves `out` unspecified, if `json` is invalid or
// needs the general parser: for an escape, an exponent, a duplicate key, deep nesting or very many fields.
bool write_plain_jsonb(std::string_view json, std::string& out);
// If true, `json` is a valid number, true, false or null, and is its own canonical text.
bool is_canonical_json_token(std::string_view json);

}  // namespace weir::columnar::detail
