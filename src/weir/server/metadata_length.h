// The length check for the metadata string of a committed offset.
#pragma once

#include <cstdint>
#include <string_view>

#include "weir/base/utf8.h"

namespace weir::server {

// The length is counted in UTF-16 code units, as in Java, so the same strings pass as in Kafka.
inline bool exceeds_utf16_length(std::string_view metadata, int32_t units_max) {
  if (metadata.size() <= static_cast<size_t>(units_max)) return false;  // UTF-8 never has fewer bytes than units
  const auto units = [](char c) { return is_utf8_continuation(c) ? 0 : (c & 0xF8) == 0xF0 ? 2 : 1; };
  int64_t length = 0;
  for (const char c : metadata) length += units(c);
  return length > units_max;
}

}  // namespace weir::server
