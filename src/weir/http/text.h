// Small texts of HTTP: words in any case, lists of header fields, percent-encoding.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/http/message.h"

namespace weir::http {

// Bytes of the character that `text` begins with; 0 when it is no UTF-8, or the text ends within it.
size_t utf8_bytes(std::string_view text);
// With a question mark in a diamond where it is no UTF-8: for what is told to a person.
std::string sanitize_utf8(std::string_view text);

// Without spaces and tabs around it.
std::string_view trimmed(std::string_view text);

// "%7B" is "{"; with `plus_is_space` as in queries. Nothing when a "%" has no two hexadecimal digits behind it.
std::optional<std::string> percent_decoded(std::string_view text, bool plus_is_space = false);
// The parts of "a=1&b=two%20words&c"; nothing when one of them cannot be decoded.
std::optional<std::vector<Field>> parse_query(std::string_view query);

// The media type of a Content-Type, in lower case and without its parameters: "application/json".
std::string media_type(std::string_view content_type);

// How much a client wants `media_type`, 0 to 1000, by its Accept field: "text/html,application/json;q=0.9,*/*;q=0.8". A type that
// is named counts as it is named, before "text/*", before "*/*". Also for Accept-Encoding: names without "/".
int accept_quality(std::string_view accept, std::string_view media_type);

}  // namespace weir::http
