// ReadShareGroupStateSummary 0-1: returns the start offset and epochs of share partitions, without the state batches. It changes
// nothing. The start offset is -1 if no state exists.
#include "weir/protocol/read_share_group_state_summary.h"
#include "weir/server/handlers/handlers.h"
#include "weir/server/share_state_request.h"

namespace weir::server {

Task<protocol::ReadShareGroupStateSummaryResponse> read_share_group_state_summary(
    HandlerContext& context, const protocol::ReadShareGroupStateSummaryRequest& request) {
  return handle_share_state_request<protocol::ReadShareGroupStateSummaryResponse>(
      context, request,
      [](ShareStatePartition& state_partition, const ShareKey& key, const auto&, auto& response) -> Result<Offset> {
        const coordinator::share::SavedState* const state = state_partition.find(key);
        response.start_offset = kNoOffset;
        if (state == nullptr) return kNoOffset;
        response.state_epoch = state->state_epoch;
        response.leader_epoch = state->leader_epoch;
        response.start_offset = state->start;
        response.delivery_complete_count = state->delivery_complete_count;
        return kNoOffset;
      });
}

}  // namespace weir::server
