// ListGroups 0-5: the groups this broker coordinates; 4+ only those in certain states, 5+ only those of certain types.
//   COORDINATOR_LOAD_IN_PROGRESS while some are not loaded yet.
//   With weir_held_topics, a broker asks for the offsets that hold back retention instead; this needs CLUSTER_ACTION.
#include <algorithm>

#include "weir/coordinator/held_offsets.h"
#include "weir/protocol/list_groups.h"
#include "weir/coordinator/group_coordinator.h"
#include "weir/server/handlers/handlers.h"

namespace weir::server {
namespace {

constexpr std::string_view kClassicType = "classic";

// An empty filter lets everything through; case does not matter.
bool passes(const std::vector<std::string>& filter, std::string_view text) {
  const auto same = [](char a, char b) { return (a | 0x20) == (b | 0x20); };
  return filter.empty() || std::ranges::any_of(filter, [&](const std::string& wanted) { return std::ranges::equal(wanted, text, same); });
}

}  // namespace

Task<protocol::ListGroupsResponse> list_groups(HandlerContext& context, const protocol::ListGroupsRequest& request) {
  protocol::ListGroupsResponse response;
  const coordinator::GroupCoordinator& groups = context.services().groups;
  if (groups.is_resigned()) {
    response.error_code = ErrorCode::kCoordinatorNotAvailable;
    co_return response;
  }
  if (!request.weir_held_topics.empty()) {
    if (context.may(security::Operation::kClusterAction, security::kCluster))
      co_return coordinator::list_held_offsets(groups, request);
    response.error_code = ErrorCode::kClusterAuthorizationFailed;
    co_return response;
  }
  const bool sees_all = context.may(security::Operation::kDescribe, security::kCluster);
  const bool complete = groups.for_each([&](const coordinator::GroupEntry& entry) {
    if (!sees_all && !context.may(security::Operation::kDescribe, security::group(entry.state.id))) return;
    const coordinator::modern::ModernGroup* modern = entry.modern.get();
    const std::string_view type = modern == nullptr ? kClassicType : name_of(modern->kind());
    const std::string_view phase = modern == nullptr ? name_of(entry.state.phase) : modern->state();
    if (!passes(request.states_filter, phase) || !passes(request.types_filter, type)) return;
    response.groups.push_back(
        {.group_id = entry.state.id,
         .protocol_type = modern == nullptr ? entry.state.protocol_type.value_or("") : std::string(type),
         .group_state = std::string(phase),
         .group_type = std::string(type)});
  });
  if (!complete) {
    response.groups.clear();
    response.error_code = ErrorCode::kCoordinatorLoadInProgress;
  }
  co_return response;
}

}  // namespace weir::server
