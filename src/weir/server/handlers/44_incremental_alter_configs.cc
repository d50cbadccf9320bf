// IncrementalAlterConfigs 0-1: sets, deletes, appends to and subtracts from single options. Decided by the controller.
//   A request with one mirror resource is a command of weir mirror.
#include "weir/protocol/weir/mirror_wire.h"
#include "weir/protocol/incremental_alter_configs.h"
#include "weir/server/handlers/config_changes.h"
#include "weir/server/handlers/handlers.h"
#include "weir/server/mirror_requests.h"

namespace weir::server {
namespace {

Task<protocol::IncrementalAlterConfigsResponse> execute_mirror_command(HandlerContext& context,
                                                                       const protocol::IncrementalAlterConfigsRequest& request) {
  const auto& command = request.resources.front();
  Result<void> done = fail(ErrorCode::kNotController, "this node is not a running broker");
  if (MirrorRequests* const mirrors = context.services().mirrors) {
    const Session& session = *context.request().session;
    done = co_await mirrors->execute(command.resource_type, command.resource_name, command.configs.front().name,
                                     mirror_message_of(command.configs), request.validate_only,
                                     session.is_other_account && !session.is_this_node, context.request().stop);
  }
  protocol::IncrementalAlterConfigsResponse response;
  response.responses.push_back({.error_code = done ? ErrorCode::kNone : done.error().code(),
                                .error_message = done ? "" : done.error().message().substr(0, kMirrorValueBytesMax),
                                .resource_type = command.resource_type,
                                .resource_name = command.resource_name});
  co_return response;
}

}  // namespace

Task<protocol::IncrementalAlterConfigsResponse> incremental_alter_configs(HandlerContext& context,
                                                                         const protocol::IncrementalAlterConfigsRequest& request) {
  if (request.resources.size() == 1 && !request.resources.front().configs.empty()) {
    const int8_t type = request.resources.front().resource_type;
    if (type == kMirrorResource || type == kMirrorCoordinatorResource) return execute_mirror_command(context, request);
  }
  return change_configs(context, request);
}

}  // namespace weir::server
