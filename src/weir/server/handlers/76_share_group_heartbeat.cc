// ShareGroupHeartbeat 1: joins a share group, reports the member's state, or leaves (KIP-932; coordinator/share/membership.h).
// - The member generates its ID. INVALID_REQUEST if a required field is missing.
// - The first response already has the assignment, unless the partitions' state could not be initialized in time.
#include "weir/coordinator/group_coordinator.h"
#include "weir/protocol/share_group_heartbeat.h"
#include "weir/server/error_message.h"
#include "weir/server/handlers/handlers.h"
#include "weir/server/share_request.h"

namespace weir::server {
namespace {

using coordinator::modern::kJoinEpoch;
using coordinator::modern::kLeaveEpoch;
using protocol::ShareGroupHeartbeatRequest;
using protocol::ShareGroupHeartbeatResponse;

bool is_blank_id(const std::string& text) { return text.find_first_not_of(" \t\r\n") == std::string::npos; }

// The validation error of the request, or "" if it is valid.
std::string_view fault_of_share_member(const ShareGroupHeartbeatRequest& request) {
  if (is_blank_id(request.member_id)) return "MemberId can't be empty.";
  if (is_blank_id(request.group_id)) return "GroupId can't be empty.";
  if (request.rack_id && is_blank_id(*request.rack_id)) return "RackId can't be empty.";
  if (request.member_epoch < kLeaveEpoch) return "MemberEpoch is invalid.";
  const bool names_topics = request.subscribed_topic_names && !request.subscribed_topic_names->empty();
  if (request.member_epoch == kJoinEpoch && !names_topics) return "SubscribedTopicNames must be set in first request.";
  return "";
}

}  // namespace

Task<ShareGroupHeartbeatResponse> share_group_heartbeat(HandlerContext& context, const ShareGroupHeartbeatRequest& request) {
  const auto reject = &error_response<ShareGroupHeartbeatResponse>;
  if (!share_groups_enabled(context)) co_return reject({ErrorCode::kUnsupportedVersion, std::string(kShareGroupsDisabled)});
  if (const std::string_view fault = fault_of_share_member(request); !fault.empty())
    co_return reject({ErrorCode::kInvalidRequest, std::string(fault)});
  coordinator::share::Heartbeat event{.member_id = request.member_id,
                                      .epoch = request.member_epoch,
                                      .rack_id = request.rack_id,
                                      .topics = request.subscribed_topic_names,
                                      .client_id = context.request().client_id.value_or(""),
                                      .client_host = "/" + context.request().session->peer->host};
  auto result = co_await context.services().groups.share_groups().heartbeat(request.group_id, std::move(event));
  if (result.error != ErrorCode::kNone) co_return reject({result.error, std::move(result.error_message)});
  ShareGroupHeartbeatResponse response;
  response.member_id = request.member_id;
  response.member_epoch = result.epoch;
  response.heartbeat_interval_ms = result.interval_ms;
  if (result.assignment) {
    response.assignment.emplace().topic_partitions =
        coordinator::modern::by_topic<ShareGroupHeartbeatResponse::TopicPartitions>(*result.assignment);
  }
  co_return response;
}

}  // namespace weir::server
