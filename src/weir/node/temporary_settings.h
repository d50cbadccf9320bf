// The settings of a temporary node (ConfigInput::is_temporary): a cluster of one node, whose data is discarded when it stops.
#pragma once

#include "weir/node/settings.h"

namespace weir::node {

// Adds the defaults of a temporary node, and removes the settings that lead to other directories or nodes. Those are problems on
// the command line, and warnings in a file or the environment, which may be meant for a permanent node too.
void apply_temporary_settings(GatheredSettings& gathered);

}  // namespace weir::node
