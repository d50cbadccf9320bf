// Reads the number at the start of a text. parse_integer() in text.h accepts only a number without anything after it.
#pragma once

#include <charconv>
#include <string_view>

namespace weir {

// Returns `otherwise` unless `text` starts with a decimal number in the range of its type. Ignores the rest of the text.
template <typename Number>
Number parse_prefix(std::string_view text, Number otherwise = 0) {
  std::from_chars(text.data(), text.data() + text.size(), otherwise);
  return otherwise;
}

}  // namespace weir
