// What the configuration says about one streams group: streams.* where the group has them, within what the brokers allow, else
// group.streams.* of the brokers.
#pragma once

#include <string_view>

#include "weir/coordinator/group/streams/machine.h"
#include "weir/metadata/topic_config.h"

namespace weir::coordinator::streams {

GroupConfig config_of(const metadata::ConfigContext& context, std::string_view group);

}  // namespace weir::coordinator::streams
