#include "weir/placement/broker_liveness.h"

#include <algorithm>

#include "weir/protocol/describe_groups.h"
#include "weir/protocol/leave_group.h"
#include "weir/protocol/metadata.h"

namespace weir::placement {
namespace {

void erase_live_brokers(const protocol::MetadataResponse& metadata, std::vector<std::string>& members) {
  for (const auto& broker : metadata.brokers) std::erase(members, std::to_string(broker.node_id.value()));
}

}  // namespace

runtime::Task<Result<std::vector<std::string>>> BrokerLiveness::find_absent(runtime::Endpoint coordinator,
                                                                            std::vector<std::string> members,
                                                                            runtime::StopToken stop) {
  protocol::MetadataRequest request;  // of no topics
  request.allow_auto_topic_creation = false;
  protocol::MetadataResponse metadata;
  WEIR_CO_CHECK(co_await coordinator_.call(coordinator, {request, metadata}, stop));
  if (metadata.brokers.empty()) co_return fail(ErrorCode::kCoordinatorNotAvailable);
  erase_live_brokers(metadata, members);
  if (members.empty()) co_return members;

  std::optional<client::Broker> witness;
  for (const auto& broker : metadata.brokers) {
    const runtime::Endpoint endpoint{broker.host, static_cast<uint16_t>(broker.port)};
    if (endpoint != coordinator && (!witness || broker.node_id < witness->id)) witness = {broker.node_id, endpoint, {}};
  }
  if (!witness) co_return members;
  protocol::MetadataResponse confirmation;
  const Result<void> confirmed = co_await witness_.call(witness->endpoint, {request, confirmation}, stop);
  if (stop.stop_requested()) co_return fail(ErrorCode::kCancelled);
  if (confirmed) erase_live_brokers(confirmation, members);  // an unreachable witness has probably failed too
  co_return members;
}

runtime::Task<Result<bool>> BrokerLiveness::remove_absent(runtime::Endpoint coordinator, std::string group,
                                                          runtime::StopToken stop) {
  const protocol::DescribeGroupsRequest describe{.groups = {group}};
  protocol::DescribeGroupsResponse described;
  WEIR_CO_CHECK(co_await coordinator_.call(coordinator, {describe, described}, stop));
  if (described.groups.size() != 1) co_return fail(ErrorCode::kMalformedFrame);
  if (described.groups[0].error_code != ErrorCode::kNone) co_return fail(described.groups[0].error_code);
  std::vector<std::string> names;
  for (const auto& member : described.groups[0].members) {
    if (member.group_instance_id) names.push_back(*member.group_instance_id);
  }
  WEIR_CO_TRY(const std::vector<std::string> absent, co_await find_absent(coordinator, std::move(names), stop));
  if (absent.empty()) co_return false;

  protocol::LeaveGroupRequest leave;
  leave.group_id = group;
  for (const auto& member : described.groups[0].members) {
    if (std::ranges::find(absent, member.group_instance_id) == absent.end()) continue;
    // With the member ID, the request does not affect a process that has restarted meanwhile.
    leave.members.push_back({member.member_id, member.group_instance_id, "its broker is not available"});
  }
  protocol::LeaveGroupResponse left;
  WEIR_CO_CHECK(co_await coordinator_.call(coordinator, {leave, left}, stop));
  if (left.error_code != ErrorCode::kNone) co_return fail(left.error_code);
  for (const auto& member : left.members) {
    if (member.error_code == ErrorCode::kNone)
      log_.info("removed node {} from group {}: its broker is not available", member.group_instance_id.value_or(""), group);
  }
  co_return true;
}

void BrokerLiveness::close() {
  coordinator_.close();
  witness_.close();
}

}  // namespace weir::placement
