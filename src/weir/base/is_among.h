// std::ranges::contains, which Debian 12's standard library lacks.
#pragma once

#include <algorithm>

namespace weir {

template <typename Range, typename Value>
constexpr bool is_among(const Range& range, const Value& value) {
  return std::find(std::begin(range), std::end(range), value) != std::end(range);
}

}  // namespace weir
