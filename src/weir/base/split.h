// Splits text at separators. The parts point into the text. Pure.
#pragma once

#include <algorithm>
#include <string_view>
#include <vector>

namespace weir {

// Removes the text up to and including the first `separator` from `rest`, or all of it, and returns it without `separator`.
inline std::string_view take_part(std::string_view& rest, char separator) {
  const std::string_view part = rest.substr(0, rest.find(separator));
  rest.remove_prefix(std::min(part.size() + 1, rest.size()));
  return part;
}

// The parts between any of the bytes in `separators`, without the empty ones.
inline std::vector<std::string_view> nonempty_parts(std::string_view text, std::string_view separators) {
  std::vector<std::string_view> parts;
  while (!text.empty()) {
    const size_t end = std::min(text.find_first_of(separators), text.size());
    if (end > 0) parts.push_back(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return parts;
}

}  // namespace weir
