// The schema IDs that a forced promotion leaves to the source, as the coordinator stores them for the leader of _schemas.
#pragma once

#include <charconv>

#include "weir/metadata/mirrors.h"

namespace weir::mirror {

inline constexpr std::string_view kReservedIdsPart = "reserved_ids";  // of the findings

// 0 if none are reserved.
inline int32_t find_last_reserved_id(const metadata::MetadataImage& image, Uuid mirror) {
  const std::string text = metadata::find_mirror_findings(image, mirror, kReservedIdsPart);
  int32_t last = 0;
  return std::from_chars(text.data(), text.data() + text.size(), last).ec == std::errc() ? last : 0;
}

}  // namespace weir::mirror
