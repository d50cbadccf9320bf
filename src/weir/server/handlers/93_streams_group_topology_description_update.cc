// StreamsGroupTopologyDescriptionUpdate 0: stores the processor graph that a heartbeat response requested (KIP-1331).
// - GROUP_ID_NOT_FOUND, UNKNOWN_MEMBER_ID; INVALID_REQUEST for another topology epoch or an unknown node type.
// - STREAMS_TOPOLOGY_DESCRIPTION_UPDATE_FAILED over a memory limit. UNSUPPORTED_VERSION until streams.version is finalized.
#include "weir/coordinator/group_coordinator.h"
#include "weir/protocol/streams_group_topology_description_update.h"
#include "weir/server/error_message.h"
#include "weir/server/handlers/handlers.h"

namespace weir::server {

Task<protocol::StreamsGroupTopologyDescriptionUpdateResponse> streams_group_topology_description_update(
    HandlerContext& context, const protocol::StreamsGroupTopologyDescriptionUpdateRequest& request) {
  coordinator::GroupCoordinator& groups = context.services().groups;
  Result<void> stored = fail(ErrorCode::kUnsupportedVersion);
  if (groups.group_context().is_streams_enabled()) stored = groups.streams_groups().update_description(request);
  using Response = protocol::StreamsGroupTopologyDescriptionUpdateResponse;
  co_return stored ? Response() : error_response<Response>(stored.error());
}

}  // namespace weir::server
