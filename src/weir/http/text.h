// HTTP text helpers: UTF-8 validation, query strings and header values.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/http/message.h"

namespace weir::http {

// The length in bytes of the first character of `text`, or 0 if it is invalid or truncated UTF-8.
size_t utf8_bytes(std::string_view text);
// Replaces each byte of invalid UTF-8 with U+FFFD. File sources store the result, so it must not change.
std::string sanitize_utf8(std::string_view text);

// Removes leading and trailing spaces and tabs.
std::string_view trimmed(std::string_view text);

// The non-empty elements of all comma-separated header fields called `name`, in order. They point into `fields`.
std::vector<std::string_view> list_elements(const std::vector<Field>& fields, std::string_view name);

// Parses "a=1&b=two%20words&c". Returns nullopt if a parameter cannot be decoded.
std::optional<std::vector<Field>> parse_query(std::string_view query);

// The media type of a Content-Type, in lowercase and without parameters: "application/json".
std::string media_type(std::string_view content_type);

// The quality, from 0 to 1000, that an Accept header such as "text/html,application/json;q=0.9,*/*;q=0.8" gives `media_type`. An
// exact match takes precedence over "text/*", and that over "*/*". Also works for Accept-Encoding.
int accept_quality(std::string_view accept, std::string_view media_type);

}  // namespace weir::http
