// DeleteShareGroupOffsets 0: deletes an empty share group's state for the given topics, which it then consumes as a new group
// would.
//
// Errors: NON_EMPTY_GROUP, GROUP_ID_NOT_FOUND; UNKNOWN_TOPIC_OR_PARTITION for a topic that does not exist or has no offsets.
#include "weir/coordinator/group_coordinator.h"
#include "weir/protocol/delete_share_group_offsets.h"
#include "weir/server/error_message.h"
#include "weir/server/handlers/handlers.h"
#include "weir/server/share_request.h"

namespace weir::server {

Task<protocol::DeleteShareGroupOffsetsResponse> delete_share_group_offsets(
    HandlerContext& context, const protocol::DeleteShareGroupOffsetsRequest& request) {
  protocol::DeleteShareGroupOffsetsResponse response;
  const Result<void> may = check_empty_share_group(context, request.group_id, /*may_be_new=*/false);
  if (!may) co_return error_response<protocol::DeleteShareGroupOffsetsResponse>(may.error());
  for (const auto& topic : request.topics) {
    auto& result = response.responses.emplace_back();
    result.topic_name = topic.topic_name;
    const metadata::Topic* const known = context.image().topic(topic.topic_name);
    if (known == nullptr) {
      result.error_code = ErrorCode::kUnknownTopicOrPartition;
      result.error_message = "This server does not host this topic-partition.";
      continue;
    }
    const auto group = context.services().groups.share_groups().find(request.group_id);
    if (!group) {
      result.error_code = group.error().code();
      continue;
    }
    if (!(*group)->group().initialized.contains(known->id)) {
      result.error_code = ErrorCode::kUnknownTopicOrPartition;
      result.error_message = "There is no offset information to delete.";
      continue;
    }
    result.topic_id = known->id;
    const Result<void> done = co_await context.services().groups.share_groups().delete_state(request.group_id, known->id);
    result.error_code = done ? ErrorCode::kNone : done.error().code();
  }
  co_return response;
}

}  // namespace weir::server
