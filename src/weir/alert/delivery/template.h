// Notification templates: replaces each {{column}} with the column's value. Performs no I/O.
//
// Invariants: values are escaped for their context, so a value cannot add a header or a recipient to an e-mail, add a field to a
// body, or change the path of a URL.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "weir/alert/firing/firing.h"
#include "weir/base/error.h"

namespace weir::alert {

inline constexpr size_t kSubjectBytesMax = 500;     // a longer subject is truncated
inline constexpr size_t kLineBytesMax = 8 << 10;    // a longer address, URL or header fails the message
inline constexpr size_t kBodyBytesMax = 256 << 10;  // a longer body is shortened by truncating its longest values

// Selects how values are escaped when a template is filled.
enum class EscapeMode : uint8_t {
  kText,      // no escaping
  kLine,      // control characters become spaces
  kUrl,       // values are percent-encoded
  kJson,      // values are escaped inside quotes and written as JSON elsewhere: {"id": {{id}}, "text": "for {{name}}"}
  kMarkup,    // XML and HTML: values are escaped
  kMailText,  // like kText, but values in the path, query or fragment of a link are percent-encoded
  kMailHtml,  // like kMarkup, with the same exception
};

// If the result would exceed `bytes_max`, the longest values are truncated and end in "…". The template's own text is never
// truncated.
std::string fill(std::string_view text, const Row& row, EscapeMode mode, size_t bytes_max = SIZE_MAX);
// Errors: kInvalidArgument if a value would change the target: it makes a path segment empty, "." or "..", or appends labels to
// the host name.
Result<std::string> fill_url(std::string_view text, const Row& row);
// Whether the row has every column that the template names.
bool can_fill(std::string_view text, const Row& row);
bool has_placeholder(std::string_view text, std::string_view name);
// Escapes the characters with which a value could add a link or a mention to a Slack message.
Row slack_escaped(Row row);
// Replaces control characters with spaces.
std::string one_line(std::string text);
// Splits a list of recipient templates at commas and semicolons.
std::vector<std::string_view> split_recipients(std::string_view text);

// Truncates UTF-8 to at most `bytes_max` bytes, at a character boundary.
std::string_view truncate_text(std::string_view text, size_t bytes_max);

}  // namespace weir::alert
