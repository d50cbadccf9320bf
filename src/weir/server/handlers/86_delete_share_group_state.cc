// DeleteShareGroupState 0: deletes the persisted state of share partitions. Missing state is not an error.
#include "weir/protocol/delete_share_group_state.h"
#include "weir/server/handlers/handlers.h"
#include "weir/server/share_state_request.h"

namespace weir::server {

Task<protocol::DeleteShareGroupStateResponse> delete_share_group_state(HandlerContext& context,
                                                                       const protocol::DeleteShareGroupStateRequest& request) {
  return handle_share_state_request<protocol::DeleteShareGroupStateResponse>(
      context, request,
      [](ShareStatePartition& state_partition, const ShareKey& key, const auto&, auto&) { return state_partition.remove(key); });
}

}  // namespace weir::server
