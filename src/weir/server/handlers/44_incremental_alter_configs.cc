// IncrementalAlterConfigs 0-1: sets, deletes, appends to and subtracts from single options. Decided by the controller.
#include "weir/protocol/incremental_alter_configs.h"
#include "weir/server/handlers/config_changes.h"
#include "weir/server/handlers/handlers.h"

namespace weir::server {

Task<protocol::IncrementalAlterConfigsResponse> incremental_alter_configs(HandlerContext& context,
                                                                         const protocol::IncrementalAlterConfigsRequest& request) {
  return change_configs(context, request);
}

}  // namespace weir::server
