// ReadShareGroupState 0: returns the persisted state of share partitions to their new leader, and fences earlier leaders
// (FENCED_LEADER_EPOCH). A partition that was never consumed has start offset -1 and no batches.
#include "weir/protocol/read_share_group_state.h"
#include "weir/server/handlers/handlers.h"
#include "weir/server/share_state_request.h"

namespace weir::server {

Task<protocol::ReadShareGroupStateResponse> read_share_group_state(HandlerContext& context,
                                                                   const protocol::ReadShareGroupStateRequest& request) {
  return handle_share_state_request<protocol::ReadShareGroupStateResponse>(
      context, request, [](ShareStatePartition& state_partition, const ShareKey& key, const auto& requested, auto& response) {
        const Result<Offset> written = state_partition.update_leader_epoch(key, requested.leader_epoch);
        const coordinator::share::SavedState* const state = state_partition.find(key);
        response.start_offset = kNoOffset;
        if (!written || state == nullptr) return written;
        response.state_epoch = state->state_epoch;
        response.start_offset = state->start;
        for (const coordinator::share::StateBatch& batch : state->batches) {
          response.state_batches.push_back({.first_offset = batch.first,
                                            .last_offset = batch.last,
                                            .delivery_state = static_cast<int8_t>(batch.state),
                                            .delivery_count = batch.deliveries});
        }
        return written;
      });
}

}  // namespace weir::server
