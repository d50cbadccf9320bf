// InitializeShareGroupState 0: creates the persisted state of share partitions, or resets it when an administrator sets a start
// offset.
//
// Errors: NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS, FENCED_STATE_EPOCH (older than the stored epoch).
#include "weir/protocol/initialize_share_group_state.h"
#include "weir/server/handlers/handlers.h"
#include "weir/server/share_state_request.h"

namespace weir::server {

Task<protocol::InitializeShareGroupStateResponse> initialize_share_group_state(
    HandlerContext& context, const protocol::InitializeShareGroupStateRequest& request) {
  return handle_share_state_request<protocol::InitializeShareGroupStateResponse>(
      context, request, [](ShareStatePartition& state_partition, const ShareKey& key, const auto& requested, auto&) {
        return state_partition.initialize(key, requested.state_epoch, requested.start_offset);
      });
}

}  // namespace weir::server
