#include "weir/admin/group_responses.h"

#include "weir/client/group/subscription.h"

namespace weir::admin {
namespace {

// Returns null if the coordinator has reported an error for the group.
Group* accepted_group(GroupsByName& groups, const std::string& name, ErrorCode code) {
  const auto found = groups.find(name);
  if (found == groups.end()) return nullptr;
  if (code == ErrorCode::kNone) return &found->second;
  if (code == ErrorCode::kGroupIdNotFound)
    groups.erase(found);
  else
    found->second.error = Error(code);
  return nullptr;
}

// `assign(member, described_group, described_member)` sets what depends on the type of the group.
template <typename Response, typename Assign>
void apply_descriptions(const Response& response, GroupsByName& groups, const Assign& assign) {
  for (const auto& described : response.groups) {
    Group* const group = accepted_group(groups, described.group_id, described.error_code);
    if (group == nullptr) continue;
    group->has_members = true;
    group->state = described.group_state;
    if constexpr (requires { described.group_epoch; }) group->epoch = described.group_epoch;
    if constexpr (requires { described.protocol_data; }) group->assignor = described.protocol_data;
    if constexpr (requires { described.assignor_name; })
      group->assignor = std::optional<std::string>(described.assignor_name).value_or("");
    for (const auto& one : described.members) {
      client::GroupMember& member = group->members.emplace_back();
      member.id = one.member_id;
      member.client_id = one.client_id;
      member.host = one.client_host.substr(one.client_host.starts_with('/') ? 1 : 0);
      if constexpr (requires { one.member_epoch; }) member.epoch = one.member_epoch;
      if constexpr (requires { one.instance_id; }) member.instance_id = one.instance_id;
      assign(member, described, one);
    }
  }
}

template <typename Assignment>
client::PartitionSet assigned_partitions(const Assignment& assignment) {
  client::PartitionSet partitions;
  for (const auto& topic : assignment.topic_partitions) {
    for (const PartitionIndex index : topic.partitions) partitions.insert({topic.topic_name, index});
  }
  return partitions;
}

// A task of a streams group reads one partition of each source topic of its subtopology.
client::PartitionSet task_partitions(const protocol::StreamsGroupDescribeResponse::DescribedGroup& group,
                                     const protocol::StreamsGroupDescribeResponse::Assignment& assignment) {
  client::PartitionSet partitions;
  if (!group.topology || !group.topology->subtopologies) return partitions;
  for (const auto& subtopology : *group.topology->subtopologies) {
    for (const auto& tasks : assignment.active_tasks) {
      if (tasks.subtopology_id != subtopology.subtopology_id) continue;
      for (const PartitionIndex index : tasks.partitions) {
        for (const std::string& topic : subtopology.source_topics) partitions.insert({topic, index});
        for (const auto& topic : subtopology.repartition_source_topics) partitions.insert({topic.name, index});
      }
    }
  }
  return partitions;
}

// Returns whether the partition has an offset.
bool add_committed(Group& group, const PartitionKey& key, Offset offset, ErrorCode code) {
  if (code != ErrorCode::kNone && code != ErrorCode::kUnknownTopicOrPartition) {
    group.has_offsets = false;
    group.error = Error(code);
  }
  if (code != ErrorCode::kNone || offset < Offset(0)) return false;
  group.partitions[key].committed = offset;
  return true;
}

}  // namespace

void apply_response(const protocol::DescribeGroupsResponse& response, GroupsByName& groups) {
  apply_descriptions(response, groups, [](client::GroupMember& member, const auto& group, const auto& one) {
    member.instance_id = one.group_instance_id;
    if (group.protocol_type != "consumer") return;  // the assignments of Kafka Connect have another format
    member.assigned = client::group::decode_assignment(one.member_assignment).value_or(client::PartitionSet());
    member.target = member.assigned;
  });
}

void apply_response(const protocol::ConsumerGroupDescribeResponse& response, GroupsByName& groups) {
  apply_descriptions(response, groups, [](client::GroupMember& member, const auto& /*group*/, const auto& one) {
    member.assigned = assigned_partitions(one.assignment);
    member.target = assigned_partitions(one.target_assignment);
  });
}

void apply_response(const protocol::ShareGroupDescribeResponse& response, GroupsByName& groups) {
  apply_descriptions(response, groups, [](client::GroupMember& member, const auto& /*group*/, const auto& one) {
    member.assigned = assigned_partitions(one.assignment);
    member.target = member.assigned;
  });
}

void apply_response(const protocol::StreamsGroupDescribeResponse& response, GroupsByName& groups) {
  apply_descriptions(response, groups, [](client::GroupMember& member, const auto& group, const auto& one) {
    member.assigned = task_partitions(group, one.assignment);
    member.target = task_partitions(group, one.target_assignment);
  });
}

void apply_response(const protocol::OffsetFetchResponse& response, GroupsByName& groups) {
  for (const auto& fetched : response.groups) {
    Group* const group = accepted_group(groups, fetched.group_id, fetched.error_code);
    if (group == nullptr) continue;
    group->has_offsets = true;
    for (const auto& topic : fetched.topics) {
      for (const auto& row : topic.partitions)
        add_committed(*group, {topic.name, row.partition_index}, row.committed_offset, row.error_code);
    }
  }
}

void apply_response(const protocol::DescribeShareGroupOffsetsResponse& response, GroupsByName& groups) {
  for (const auto& fetched : response.groups) {
    Group* const group = accepted_group(groups, fetched.group_id, fetched.error_code);
    if (group == nullptr) continue;
    group->has_offsets = true;
    for (const auto& topic : fetched.topics) {
      for (const auto& row : topic.partitions) {
        const PartitionKey key{topic.topic_name, row.partition_index};
        // The coordinator's lag excludes the records after the start offset that are already acknowledged.
        if (add_committed(*group, key, row.start_offset, row.error_code) && row.lag >= 0) group->partitions[key].lag = row.lag;
      }
    }
  }
}

}  // namespace weir::admin
