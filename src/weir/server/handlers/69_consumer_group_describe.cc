// ConsumerGroupDescribe 0-1: returns the state, epochs and members of KIP-848 consumer groups, with their current and target
// assignments.
// - GROUP_ID_NOT_FOUND for classic groups too; clients then fall back to DescribeGroups.
// - Version 1 reports each member's protocol.
#include "weir/coordinator/group_coordinator.h"
#include "weir/protocol/consumer_group_describe.h"
#include "weir/server/error_message.h"
#include "weir/server/handlers/handlers.h"
#include "weir/server/hidden_topics.h"

namespace weir::server {
namespace {

using Response = protocol::ConsumerGroupDescribeResponse;
using coordinator::consumer::ConsumerGroup;
using coordinator::modern::Partitions;

// Deleted topics have no name and are omitted.
Response::Assignment named(const Partitions& partitions, const metadata::MetadataImage& image) {
  Response::Assignment assignment;
  for (auto& row : coordinator::modern::by_topic<Response::TopicPartitions>(partitions)) {
    const metadata::Topic* topic = image.topic(row.topic_id);
    if (topic == nullptr) continue;
    row.topic_name = topic->name;
    assignment.topic_partitions.push_back(std::move(row));
  }
  return assignment;
}

// Partitions pending revocation still belong to the member.
Partitions all_held(const coordinator::consumer::MemberAssignment& assignment) {
  Partitions partitions;
  for (const auto* list : {&assignment.owned, &assignment.revoking}) {
    for (const auto& held : *list) partitions.push_back(held.unit);
  }
  std::ranges::sort(partitions);
  return partitions;
}

void describe(const HandlerContext& context, const ConsumerGroup& found, Response::DescribedGroup& result) {
  const coordinator::consumer::State& group = found.group();
  result.group_state = found.state();
  result.group_epoch = group.epoch;
  result.assignment_epoch = group.target_epoch;
  result.assignor_name = found.assignor();
  for (const auto& [id, member] : group.members) {
    Response::Member& row = result.members.emplace_back();
    row.member_id = id;
    row.instance_id = member.instance_id;
    row.rack_id = member.rack_id;
    row.member_epoch = member.assignment.epoch;
    row.client_id = member.client_id;
    row.client_host = member.client_host;
    row.subscribed_topic_names = member.topics;
    row.subscribed_topic_regex = member.pattern;
    row.assignment = named(all_held(member.assignment), context.image());
    row.target_assignment = named(group.target(id), context.image());
    row.member_type = member.classic ? 0 : 1;
  }
}

}  // namespace

Task<Response> consumer_group_describe(HandlerContext& context, const protocol::ConsumerGroupDescribeRequest& request) {
  Response response;
  coordinator::GroupCoordinator& groups = context.services().groups;
  for (const std::string& id : request.group_ids) {
    Response::DescribedGroup& result = response.groups.emplace_back();
    result.group_id = id;
    if (id.empty() || !groups.group_context().is_enabled()) {
      result.error_code = id.empty() ? ErrorCode::kInvalidGroupId : ErrorCode::kUnsupportedVersion;
      continue;
    }
    const Result<void> committed = co_await groups.wait_committed(id);
    const Result<const ConsumerGroup*> found = committed ? groups.consumer_groups().find(id) : fail(committed.error());
    if (!found) {
      set_error(result, found.error());
      continue;
    }
    if (request.include_authorized_operations) result.authorized_operations = context.operations(security::group(id));
    describe(context, **found, result);
    hide_unauthorized_topics(context, result);
  }
  co_return response;
}

}  // namespace weir::server
