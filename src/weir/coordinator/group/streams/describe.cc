// Builds the StreamsGroupDescribe response for one group.
#include "weir/coordinator/group/streams/machine.h"

namespace weir::coordinator::streams {
namespace {

using Described = protocol::StreamsGroupDescribeResponse::DescribedGroup;
using DescribedTopology = std::decay_t<decltype(*Described::topology)>;
using DescribedSubtopology = std::decay_t<decltype(*DescribedTopology::subtopologies)>::value_type;
using DescribedMember = decltype(Described::members)::value_type;
using DescribedTopics = decltype(DescribedSubtopology::state_changelog_topics);
using DescribedTasks = decltype(DescribedMember::assignment);

DescribedTopics topics_in(const std::vector<Topology::TopicInfo>& infos, const ConfiguredTopology* plan) {
  DescribedTopics topics;
  for (const Topology::TopicInfo& info : infos) {
    auto& topic = topics.emplace_back();
    topic.name = info.name;
    topic.partitions = info.partitions;
    const auto decided = plan == nullptr ? std::map<std::string, int32_t>::const_iterator() : plan->partitions.find(info.name);
    if (plan != nullptr && decided != plan->partitions.end()) topic.partitions = decided->second;
    topic.replication_factor = info.replication_factor;
    for (const auto& config : info.topic_configs) topic.topic_configs.push_back({config.key, config.value});
  }
  std::ranges::sort(topics, {}, [](const auto& topic) -> const std::string& { return topic.name; });
  return topics;
}

DescribedTopology topology_in(const Topology& topology, const ConfiguredTopology* plan) {
  DescribedTopology described;
  described.epoch = topology.epoch;
  described.subtopologies.emplace();
  for (const Topology::Subtopology& part : topology.subtopologies) {
    DescribedSubtopology& row = described.subtopologies->emplace_back();
    row.subtopology_id = part.subtopology_id;
    row.source_topics = part.source_topics;
    std::ranges::sort(row.source_topics);
    row.repartition_sink_topics = part.repartition_sink_topics;
    std::ranges::sort(row.repartition_sink_topics);
    row.state_changelog_topics = topics_in(part.state_changelog_topics, plan);
    row.repartition_source_topics = topics_in(part.repartition_source_topics, plan);
  }
  std::ranges::sort(*described.subtopologies, {}, &DescribedSubtopology::subtopology_id);
  return described;
}

DescribedTasks tasks_in(const AssignedTasks& assigned_tasks) {
  using TaskIds = decltype(DescribedTasks::active_tasks)::value_type;
  DescribedTasks tasks;
  tasks.active_tasks = by_subtopology<TaskIds>(assigned_tasks, Role::kActive);
  tasks.standby_tasks = by_subtopology<TaskIds>(assigned_tasks, Role::kStandby);
  tasks.warmup_tasks = by_subtopology<TaskIds>(assigned_tasks, Role::kWarmup);
  return tasks;
}

DescribedMember member_in(const Member& member, const AssignedTasks& target) {
  DescribedMember row;
  row.member_id = member.id;
  row.member_epoch = member.assignment.epoch;
  row.instance_id = member.instance_id;
  row.rack_id = member.rack_id;
  row.client_id = member.client_id;
  row.client_host = member.client_host;
  row.topology_epoch = member.topology_epoch;
  row.process_id = member.process_id;
  if (member.endpoint) row.user_endpoint = {.host = member.endpoint->host, .port = member.endpoint->port};
  for (const auto& [key, tag] : member.tags) row.client_tags.push_back({key, tag});
  row.assignment = tasks_in(member.assignment.owned_units());
  row.target_assignment = tasks_in(target);
  return row;
}

}  // namespace

std::string_view state_of(const State& group) {
  if (group.members.empty()) return "Empty";
  if (!group.topology || group.topology->epoch != group.validated_epoch) return "NotReady";
  if (group.epoch > group.target_epoch) return "Assigning";
  const bool done = std::ranges::all_of(
      group.members, [&](const auto& row) { return row.second.assignment.is_reconciled_to(group.target_epoch); });
  return done ? "Stable" : "Reconciling";
}

Described describe(const State& group, const VolatileState& volatile_state) {
  Described described;
  described.group_id = group.id;
  described.group_state = state_of(group);
  described.group_epoch = group.epoch;
  described.assignment_epoch = group.target_epoch;
  const ConfiguredTopology* const plan = volatile_state.configured_topology && volatile_state.configured_topology->is_ready()
                                             ? &*volatile_state.configured_topology
                                             : nullptr;
  if (group.topology) described.topology = topology_in(*group.topology, plan);
  described.assignor_name = "sticky";
  for (const auto& [id, member] : group.members) {
    DescribedMember& row = described.members.emplace_back(member_in(member, group.target(id)));
    const auto offsets = volatile_state.task_offsets.find(id);
    if (offsets == volatile_state.task_offsets.end()) continue;
    for (const auto& [task, sum] : offsets->second.current)
      row.task_offsets.push_back({task.subtopology, task.partition, Offset(sum)});
    for (const auto& [task, sum] : offsets->second.end)
      row.task_end_offsets.push_back({task.subtopology, task.partition, Offset(sum)});
  }
  return described;
}

}  // namespace weir::coordinator::streams
