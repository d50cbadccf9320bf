// The schema IDs that a forced promotion leaves to the source, as the coordinator stores them for the leader of _schemas.
#pragma once

#include "weir/base/parse_prefix.h"
#include "weir/metadata/mirrors.h"

namespace weir::mirror {

inline constexpr std::string_view kReservedIdsPart = "reserved_ids";  // of the findings

// 0 if none are reserved.
inline int32_t find_last_reserved_id(const metadata::MetadataImage& image, Uuid mirror) {
  return parse_prefix<int32_t>(metadata::find_mirror_findings(image, mirror, kReservedIdsPart));
}

}  // namespace weir::mirror
