// Lists the valid choices in a message.
#pragma once

#include <span>
#include <string>
#include <string_view>

namespace weir {

// "a", "a or b", "a, b or c"
inline std::string alternatives_text(std::span<const std::string_view> names) {
  std::string text;
  for (size_t i = 0; i < names.size(); ++i) {
    if (i > 0) text += i + 1 == names.size() ? " or " : ", ";
    text += names[i];
  }
  return text;
}

}  // namespace weir
