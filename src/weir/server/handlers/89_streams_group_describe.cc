// StreamsGroupDescribe 0-1: returns the topology, members and tasks of streams groups (KIP-1071).
// - Errors are per group. GROUP_ID_NOT_FOUND for groups of other types too.
// - Version 1 adds the assignor and, on request, the topology description.
#include "weir/protocol/streams_group_describe.h"

#include "weir/coordinator/group_coordinator.h"
#include "weir/server/handlers/handlers.h"
#include "weir/server/hidden_topics.h"

namespace weir::server {

Task<protocol::StreamsGroupDescribeResponse> streams_group_describe(HandlerContext& context,
                                                                    const protocol::StreamsGroupDescribeRequest& request) {
  protocol::StreamsGroupDescribeResponse response;
  coordinator::GroupCoordinator& groups = context.services().groups;
  size_t description_bytes = 0;
  for (const std::string& id : request.group_ids) {
    protocol::StreamsGroupDescribeResponse::DescribedGroup result;
    Error why(ErrorCode::kNone);
    if (id.empty())
      why = Error(ErrorCode::kInvalidGroupId);
    else if (!groups.group_context().is_streams_enabled())
      why = Error(ErrorCode::kUnsupportedVersion);
    else if (description_bytes > coordinator::streams::kAllDescriptionsBytesMax)  // only if groups are repeated
      why = Error(ErrorCode::kInvalidRequest, "The topology descriptions are too large for one response.");
    if (why.code() == ErrorCode::kNone) {
      const Result<void> committed = co_await groups.wait_committed(id);
      const Result<const coordinator::streams::StreamsGroup*> found =
          committed ? groups.streams_groups().find(id) : fail(committed.error());
      if (found)
        result = coordinator::streams::describe((*found)->group(), (*found)->volatile_state());
      else
        why = found.error();
      if (found && request.include_topology_description) {
        const coordinator::streams::Description& description = (*found)->volatile_state().description;
        result.topology_description = description.graph;
        result.topology_description_status = static_cast<int8_t>(description.status);
        description_bytes += description.bytes;
      }
    }
    result.group_id = id;
    result.error_code = why.code();
    if (!why.message().empty()) result.error_message = why.message();
    if (why.code() == ErrorCode::kNone && request.include_authorized_operations)
      result.authorized_operations = context.operations(security::group(id));
    hide_unauthorized_topology(context, result);
    response.groups.push_back(std::move(result));
  }
  co_return response;
}

}  // namespace weir::server
