// Names of JSON fields as SQL writes them.
#pragma once

#include <string>
#include <string_view>

namespace weir::columnar {

// As a name without quotes is read: only A to Z change.
inline std::string in_small_letters(std::string_view name) {
  std::string text(name);
  for (char& c : text) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c | 0x20) : c;
  return text;
}

}  // namespace weir::columnar
