// Decodes text files: UTF-8, or the encoding of a byte order mark.
#pragma once

#include <string>
#include <string_view>

#include "weir/base/error.h"

namespace weir {

// Converts to UTF-8 without a byte order mark. Line endings are unchanged.
// Errors: kMalformedFile for invalid or truncated UTF-16 or UTF-32, and for binary data (a zero byte).
Result<std::string> text_of_file(std::string_view bytes);

// For streamed input: returns the first chunk without its byte order mark.
// Errors: kMalformedFile for UTF-16 and UTF-32; the message explains how to convert the input.
Result<std::string_view> text_of_first_piece(std::string_view bytes);

}  // namespace weir
