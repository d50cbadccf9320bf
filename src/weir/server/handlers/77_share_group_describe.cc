// ShareGroupDescribe 1: returns the state, epochs and members of share groups, with each member's assignment.
// - GROUP_ID_NOT_FOUND for groups of other types too.
#include "weir/coordinator/group_coordinator.h"
#include "weir/protocol/share_group_describe.h"
#include "weir/server/error_message.h"
#include "weir/server/handlers/handlers.h"
#include "weir/server/hidden_topics.h"
#include "weir/server/share_request.h"

namespace weir::server {
namespace {

using ShareDescribed = protocol::ShareGroupDescribeResponse;

void describe_share_group(const HandlerContext& context, const coordinator::share::ShareGroup& found,
                          ShareDescribed::DescribedGroup& result) {
  const coordinator::share::GroupState& group = found.group();
  result.group_state = found.state();
  result.group_epoch = group.epoch;
  result.assignment_epoch = group.target_epoch;
  result.assignor_name = "simple";
  for (const auto& [id, member] : group.members) {
    ShareDescribed::Member& row = result.members.emplace_back();
    row.member_id = id;
    row.rack_id = member.rack_id;
    row.member_epoch = member.epoch;
    row.client_id = member.client_id;
    row.client_host = member.client_host;
    row.subscribed_topic_names = member.topics;
    for (auto& topic : coordinator::modern::by_topic<ShareDescribed::TopicPartitions>(member.assigned)) {
      const metadata::Topic* const known = context.image().topic(topic.topic_id);
      if (known == nullptr) continue;  // deleted
      topic.topic_name = known->name;
      row.assignment.topic_partitions.push_back(std::move(topic));
    }
  }
}

}  // namespace

Task<ShareDescribed> share_group_describe(HandlerContext& context, const protocol::ShareGroupDescribeRequest& request) {
  ShareDescribed response;
  coordinator::GroupCoordinator& groups = context.services().groups;
  for (const std::string& id : request.group_ids) {
    ShareDescribed::DescribedGroup& result = response.groups.emplace_back();
    result.group_id = id;
    if (id.empty() || !share_groups_enabled(context)) {
      result.error_code = id.empty() ? ErrorCode::kInvalidGroupId : ErrorCode::kUnsupportedVersion;
      continue;
    }
    const Result<void> committed = co_await groups.wait_committed(id);
    const auto found = committed ? groups.share_groups().find(id) : fail(committed.error());
    if (!found) {
      set_error(result, found.error());
      continue;
    }
    if (request.include_authorized_operations) result.authorized_operations = context.operations(security::group(id));
    describe_share_group(context, **found, result);
    hide_unauthorized_topics(context, result);
  }
  co_return response;
}

}  // namespace weir::server
