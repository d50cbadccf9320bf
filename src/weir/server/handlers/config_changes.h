// What AlterConfigs and IncrementalAlterConfigs share: the broker validates a change to its own configuration, and the controller
// decides the rest.
#pragma once

#include "weir/protocol/alter_configs.h"
#include "weir/protocol/incremental_alter_configs.h"
#include "weir/server/context.h"

namespace weir::server {

// Errors per resource: those of the controller (metadata/controller/configs.h); INVALID_REQUEST if this broker cannot apply the
// change, or if only another broker can validate it.
Task<protocol::IncrementalAlterConfigsResponse> change_configs(HandlerContext& context,
                                                               protocol::IncrementalAlterConfigsRequest request);

}  // namespace weir::server
