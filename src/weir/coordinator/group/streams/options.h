// Reads the configuration of a streams group. Per-group streams.* settings override the broker's group.streams.* settings and are
// clamped to the broker's limits.
#pragma once

#include <string_view>

#include "weir/coordinator/group/streams/machine.h"
#include "weir/metadata/topic_config.h"

namespace weir::coordinator::streams {

GroupConfig config_of(const metadata::ConfigContext& context, std::string_view group);

}  // namespace weir::coordinator::streams
