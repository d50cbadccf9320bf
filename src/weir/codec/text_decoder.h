// Removes the byte order mark from streamed text, and converts UTF-16 to UTF-8. Other bytes are passed on unchanged. No I/O.
//
// Owner: the reader of one input.
#pragma once

#include <string>
#include <string_view>

#include "weir/base/error.h"

namespace weir::codec {

class TextDecoder {
 public:
  // Appends the text of `piece` to `out`. An empty piece ends the input. Errors: kInvalidArgument for UTF-32 and invalid UTF-16.
  Result<void> add(std::string_view piece, std::string& out);
  // Whether the input has declared itself to be Unicode.
  bool is_unicode() const { return is_unicode_; }

 private:
  std::string pending_;
  std::string_view utf16_mark_;  // empty unless the input is UTF-16
  bool has_begun_ = false;
  bool is_unicode_ = false;
};

// Converts Windows-1252, a superset of ISO 8859-1, to UTF-8.
std::string from_windows_1252(std::string_view bytes);

}  // namespace weir::codec
