#include "weir/placement/describe_group.h"

#include <algorithm>

#include "weir/client/coordinator.h"
#include "weir/placement/encoding.h"
#include "weir/protocol/describe_groups.h"

namespace weir::placement {
namespace {

constexpr int kDescribeAttemptsMax = 10;
constexpr Duration kDescribeRetryPause = 100ms;

ErrorCode described_group_error(const protocol::DescribeGroupsResponse& response) {
  return response.groups.size() == 1 ? response.groups[0].error_code : ErrorCode::kMalformedFrame;
}

Result<GroupDescription> decode_description(const std::string& name, const protocol::DescribeGroupsResponse& response) {
  GroupDescription description;
  const ErrorCode code = described_group_error(response);
  if (code == ErrorCode::kGroupIdNotFound) return description;
  if (code != ErrorCode::kNone) return fail(code, "cannot describe group \"" + name + "\": " + std::string(name_of(code)));
  const auto& group = response.groups[0];
  if (!group.members.empty() && group.protocol_type != kProtocolType)
    return fail(ErrorCode::kInconsistentGroupProtocol, "group \"" + name + "\" is not a group of SQL processes");
  description.is_rebalancing = !group.members.empty() && group.group_state != "Stable";
  for (const auto& member : group.members) {
    if (description.is_rebalancing) {
      description.placement.members.push_back(member.group_instance_id.value_or(member.member_id));
      continue;
    }
    if (member.member_assignment.empty()) continue;  // the leader could not read its metadata
    WEIR_TRY(MemberMetadata metadata, decode_metadata(member.member_metadata));
    WEIR_TRY(MemberAssignment assignment, decode_assignment(member.member_assignment));
    description.reports[metadata.member.name] = std::move(metadata.member.report);
    description.placement = std::move(assignment.placement);
    if (!assignment.units.empty()) description.units = std::move(assignment.units);
  }
  std::ranges::sort(description.placement.members);
  return description;
}

}  // namespace

runtime::Task<Result<GroupDescription>> describe_group(client::Cluster& cluster, std::string group, rpc::Patience patience) {
  runtime::Executor& executor = cluster.environment().executor;
  const protocol::DescribeGroupsRequest request{.groups = {group}};
  for (int attempt = 1;; ++attempt) {
    WEIR_CO_TRY(const auto response,
                co_await client::call_coordinator(cluster, group, request, &described_group_error, patience));
    Result<GroupDescription> description = decode_description(group, response);
    const MonoTime retry_at = executor.now() + kDescribeRetryPause;
    const bool can_retry = attempt < kDescribeAttemptsMax && retry_at + kDescribeRetryPause < patience.deadline.when;
    if (!description || !description->is_rebalancing || !can_retry) co_return description;
    WEIR_CO_CHECK(co_await runtime::sleep_until(executor, retry_at, patience.stop));
  }
}

}  // namespace weir::placement
