// Strict UTF-8 decoding: rejects overlong forms, surrogates and code points above U+10FFFF. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace weir {

struct Character {
  uint32_t code = 0;  // the code point, or the first byte of an invalid sequence
  size_t bytes = 1;
  bool is_valid = false;
};

// Decodes the first character of `text`, which must not be empty.
Character first_character(std::string_view text);

// Whether all of `text` is valid UTF-8.
bool is_utf8(std::string_view text);

}  // namespace weir
