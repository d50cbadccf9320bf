// Texts of notifications: {{column}} becomes the column's value. Pure.
//
// Holds    - a value is never more than a value where it lands: no new header or recipient of an e-mail, no new field of a body,
//            no other path of a URL
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "weir/alert/firing.h"
#include "weir/base/error.h"

namespace weir::alert {

inline constexpr size_t kSubjectBytesMax = 500;     // a longer subject is cut
inline constexpr size_t kLineBytesMax = 8 << 10;    // addresses, URLs, headers: a message with a longer one fails
inline constexpr size_t kBodyBytesMax = 256 << 10;  // the longest values of a longer body are shortened

// Where a text is going to stand.
enum class EscapeMode : uint8_t {
  kText,    // as it is
  kLine,    // control characters become spaces
  kUrl,     // values are percent-encoded
  kJson,    // inside quotes values are escaped, elsewhere they are JSON themselves: {"id": {{id}}, "text": "for {{name}}"}
  kMarkup,  // XML and HTML: values are escaped
};

// If the result would be longer than `bytes_max`, the longest values are shortened and end in "…". The text around them never is.
std::string fill(std::string_view text, const Row& row, EscapeMode mode, size_t bytes_max = SIZE_MAX);
// Errors: kInvalidArgument if a value would lead elsewhere: it makes a segment of the path empty, "." or "..", or adds labels to
// the end of a host name.
Result<std::string> fill_url(std::string_view text, const Row& row);
// Whether each {{column}} of the text is in the row.
bool can_fill(std::string_view text, const Row& row);
// The templates of the recipients in a list, which commas or semicolons separate.
std::vector<std::string_view> split_recipients(std::string_view text);

// At most `bytes_max` bytes of UTF-8, without half a character at the end.
std::string_view cut_text(std::string_view text, size_t bytes_max);

}  // namespace weir::alert
