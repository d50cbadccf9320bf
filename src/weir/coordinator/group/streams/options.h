// Reads the configuration of a streams group: its own streams.* settings within the broker's limits, or else the broker's
// group.streams.* settings.
#pragma once

#include <string_view>

#include "weir/coordinator/group/streams/machine.h"
#include "weir/metadata/topic_config.h"

namespace weir::coordinator::streams {

GroupConfig config_of(const metadata::ConfigContext& context, std::string_view group);

}  // namespace weir::coordinator::streams
