// WriteShareGroupState 0-1: persists the delivery state of records in share partitions. Newer state overrides older state.
//
// Errors: FENCED_LEADER_EPOCH, FENCED_STATE_EPOCH, INVALID_REQUEST (the state was never initialized).
#include "weir/protocol/write_share_group_state.h"
#include "weir/server/handlers/handlers.h"
#include "weir/server/share_state_request.h"

namespace weir::server {

Task<protocol::WriteShareGroupStateResponse> write_share_group_state(HandlerContext& context,
                                                                     const protocol::WriteShareGroupStateRequest& request) {
  return handle_share_state_request<protocol::WriteShareGroupStateResponse>(
      context, request, [](ShareStatePartition& state_partition, const ShareKey& key, const auto& requested, auto&) {
        coordinator::share::StateUpdate update{
            .start = requested.start_offset, .delivery_complete_count = requested.delivery_complete_count, .batches = {}};
        for (const auto& batch : requested.state_batches) {
          const auto state = static_cast<coordinator::share::RecordState>(batch.delivery_state);
          update.batches.push_back({batch.first_offset, batch.last_offset, state, batch.delivery_count});
        }
        return state_partition.update(key, requested.state_epoch, requested.leader_epoch, update);
      });
}

}  // namespace weir::server
