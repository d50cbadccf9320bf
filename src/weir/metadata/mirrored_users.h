// Reads the users that mirrors have paired (protocol/weir/mirrored_user.h) from an image.
#pragma once

#include <vector>

#include "weir/metadata/image.h"
#include "weir/protocol/weir/mirrored_user.h"

namespace weir::metadata {

// Those of all sources, also of mirrors that were deleted.
std::vector<MirroredUser> mirrored_users(const MetadataImage& image);

}  // namespace weir::metadata
