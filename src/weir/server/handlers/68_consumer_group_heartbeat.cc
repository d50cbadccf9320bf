// ConsumerGroupHeartbeat 0-1: joins a consumer group, reports the member's state, or leaves (KIP-848;
// coordinator/group/consumer/machine.h).
// - INVALID_REQUEST if a joining member omits a required field.
// - In version 0 the coordinator assigns the member ID. From version 1 the member generates it, and may subscribe to a regular
//   expression.
#include "weir/coordinator/group_coordinator.h"
#include "weir/protocol/consumer_group_heartbeat.h"
#include "weir/server/error_message.h"
#include "weir/server/handlers/handlers.h"
#include "weir/server/member_topic_visibility.h"

namespace weir::server {
namespace {

using coordinator::modern::kJoinEpoch;
using coordinator::modern::kLeaveEpoch;
using coordinator::modern::kStaticLeaveEpoch;
using protocol::ConsumerGroupHeartbeatRequest;
using protocol::ConsumerGroupHeartbeatResponse;

constexpr int16_t kFirstVersionWithOwnIds = 1;

bool is_blank(const std::optional<std::string>& text) { return text && text->find_first_not_of(" \t\r\n") == std::string::npos; }

// The validation error of the request, or "" if it is valid.
std::string_view fault_of(const ConsumerGroupHeartbeatRequest& request, int16_t version) {
  const int32_t epoch = request.member_epoch;
  const bool needs_id = version >= kFirstVersionWithOwnIds || epoch > kJoinEpoch || epoch == kLeaveEpoch;
  if (needs_id && is_blank(request.member_id)) return "MemberId can't be empty.";
  if (is_blank(request.group_id)) return "GroupId can't be empty.";
  if (is_blank(request.instance_id)) return "InstanceId can't be empty.";
  if (is_blank(request.rack_id)) return "RackId can't be empty.";
  if (epoch < kStaticLeaveEpoch) return "MemberEpoch is invalid.";
  if (epoch == kStaticLeaveEpoch && !request.instance_id) return "InstanceId can't be null.";
  if (epoch != kJoinEpoch) return "";
  if (request.rebalance_timeout_ms == -1) return "RebalanceTimeoutMs must be provided in first request.";
  if (!request.topic_partitions || !request.topic_partitions->empty()) return "TopicPartitions must be empty when (re-)joining.";
  if (!request.subscribed_topic_names && !request.subscribed_topic_regex) {
    return "Either SubscribedTopicNames or SubscribedTopicRegex must be non-null when (re-)joining.";
  }
  return "";
}

coordinator::consumer::Heartbeat event_of(const HandlerContext& context, const ConsumerGroupHeartbeatRequest& request) {
  coordinator::consumer::Heartbeat event{.member_id = request.member_id,
                                         .epoch = request.member_epoch,
                                         .instance_id = request.instance_id,
                                         .rack_id = request.rack_id,
                                         .rebalance_timeout_ms = request.rebalance_timeout_ms,
                                         .topics = request.subscribed_topic_names,
                                         .pattern = request.subscribed_topic_regex,
                                         .assignor = request.server_assignor,
                                         .client_id = context.request().client_id.value_or(""),
                                         .client_host = "/" + context.request().session->peer->host};
  if (request.topic_partitions) event.owned = coordinator::modern::flatten(*request.topic_partitions);
  if (event.member_id.empty()) event.member_id = context.services().groups.consumer_groups().new_member_id();
  return event;
}

}  // namespace

Task<ConsumerGroupHeartbeatResponse> consumer_group_heartbeat(HandlerContext& context,
                                                              const ConsumerGroupHeartbeatRequest& request) {
  const auto reject = &error_response<ConsumerGroupHeartbeatResponse>;
  coordinator::GroupCoordinator& groups = context.services().groups;
  if (!groups.group_context().is_enabled())
    co_return reject(
        {ErrorCode::kUnsupportedVersion, "The consumer group protocol is not enabled; upgrade the feature group.version to 1."});
  if (const std::string_view fault = fault_of(request, context.version()); !fault.empty())
    co_return reject({ErrorCode::kInvalidRequest, std::string(fault)});
  if (request.server_assignor && !groups.group_context().has_assignor(*request.server_assignor))
    co_return reject(
        {ErrorCode::kUnsupportedAssignor, fmt::format("ServerAssignor {} is not supported.", *request.server_assignor)});
  const MemberTopicVisibility visibility(context);
  coordinator::consumer::Heartbeat event = event_of(context, request);
  event.visibility = &visibility;
  coordinator::consumer::HeartbeatResponse result =
      co_await groups.consumer_groups().heartbeat(request.group_id, std::move(event));
  if (result.error != ErrorCode::kNone) co_return reject({result.error, std::move(result.error_message)});
  ConsumerGroupHeartbeatResponse response;
  response.member_id = std::move(result.member_id);
  response.member_epoch = result.epoch;
  response.heartbeat_interval_ms = result.interval_ms;
  if (result.assignment) {
    response.assignment.emplace().topic_partitions =
        coordinator::modern::by_topic<ConsumerGroupHeartbeatResponse::TopicPartitions>(*result.assignment);
  }
  co_return response;
}

}  // namespace weir::server
