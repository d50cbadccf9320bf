// UTF-8. Decoding is strict: it rejects overlong forms, surrogates and code points above U+10FFFF. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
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

// Appends the encoding of a code point.
void append_utf8(std::string& to, uint32_t code);

// Whether the byte is part of a character that begins before it.
constexpr bool is_utf8_continuation(char byte) { return (static_cast<uint8_t>(byte) & 0xC0) == 0x80; }
// The start of the character at `at`, which may be the end of `text`. Cutting the text there splits no character.
constexpr size_t character_start(std::string_view text, size_t at) {
  while (at > 0 && at < text.size() && is_utf8_continuation(text[at])) --at;
  return at;
}

}  // namespace weir
