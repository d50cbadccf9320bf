// AlterConfigs 0-2: replaces the whole configuration of each resource. Decided by the controller, resource by resource.
#include "weir/protocol/alter_configs.h"
#include "weir/server/handlers/config_changes.h"
#include "weir/server/handlers/handlers.h"

namespace weir::server {

Task<protocol::AlterConfigsResponse> alter_configs(HandlerContext& context, const protocol::AlterConfigsRequest& request) {
  return change_configs(context, request);
}

}  // namespace weir::server
