// StreamsGroupTopologyDescriptionUpdate 0: stores the processor graph that a heartbeat response requested (KIP-1331).
// - GROUP_ID_NOT_FOUND, UNKNOWN_MEMBER_ID; INVALID_REQUEST for another topology epoch or an unknown node type.
// - STREAMS_TOPOLOGY_DESCRIPTION_UPDATE_FAILED over a memory limit. UNSUPPORTED_VERSION until streams.version is finalized.
#include "weir/coordinator/group_coordinator.h"
#include "weir/protocol/streams_group_topology_description_update.h"
#include "weir/server/handlers/handlers.h"

namespace weir::server {

Task<protocol::StreamsGroupTopologyDescriptionUpdateResponse> streams_group_topology_description_update(
    HandlerContext& context, const protocol::StreamsGroupTopologyDescriptionUpdateRequest& request) {
  protocol::StreamsGroupTopologyDescriptionUpdateResponse response;
  coordinator::GroupCoordinator& groups = context.services().groups;
  if (!groups.group_context().is_streams_enabled()) {
    response.error_code = ErrorCode::kUnsupportedVersion;
  } else if (const Result<void> stored = groups.streams_groups().update_description(request); !stored) {
    response.error_code = stored.error().code();
    if (!stored.error().message().empty()) response.error_message = stored.error().message();
  }
  co_return response;
}

}  // namespace weir::server
