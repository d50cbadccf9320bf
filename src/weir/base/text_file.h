// Decodes text files: UTF-8 with or without a byte order mark, and UTF-16, which Windows programs write.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "weir/base/error.h"

namespace weir {

// Appends the UTF-8 encoding of code point `code`.
void append_utf8(std::string& to, uint32_t code);

// Converts to UTF-8 without a byte order mark. Line endings are unchanged.
// Errors: kMalformedFile for UTF-32, invalid or truncated UTF-16, and binary data (a zero byte).
Result<std::string> text_of_file(std::string bytes);

// For streamed input: returns the first chunk without its byte order mark.
// Errors: kMalformedFile for UTF-16 and UTF-32; the message explains how to convert the input.
Result<std::string_view> text_of_first_piece(std::string_view bytes);

}  // namespace weir
