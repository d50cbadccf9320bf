// The commit with which a mirror lowers a group's offsets after a truncation (docs/formats/mirror.md).
#pragma once

#include <cstdint>

#include "weir/base/time.h"

namespace weir::coordinator {

// A value of Commit::mirrored_since. It applies to any group, but only to topics that are attached or truncating.
inline constexpr TimestampMs kLoweringCommit = INT64_MAX;

}  // namespace weir::coordinator
