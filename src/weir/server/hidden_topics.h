// Authorization of group descriptions, which reveal topic names. As in Kafka, a group is returned as an error without members if
// the caller does not have DESCRIBE on one of its topics.
#pragma once

#include <algorithm>
#include <string>
#include <utility>

#include "weir/server/context.h"

namespace weir::server {

inline bool can_describe_topic(const HandlerContext& context, const std::string& name) {
  return context.may(security::Operation::kDescribe, security::topic(name));
}

// Replaces the description with an error.
template <typename Group>
void hide_group(Group& group, std::string error_text) {
  Group hidden;
  hidden.group_id = std::move(group.group_id);
  hidden.error_code = ErrorCode::kTopicAuthorizationFailed;
  hidden.error_message = std::move(error_text);
  group = std::move(hidden);
}

// Checks the current and target assignments of all members.
template <typename Group>
void hide_unauthorized_topics(const HandlerContext& context, Group& group) {
  const auto sees_all = [&](const auto& assignment) {
    return std::ranges::all_of(assignment.topic_partitions,
                               [&](const auto& row) { return can_describe_topic(context, row.topic_name); });
  };
  const bool is_seen = std::ranges::all_of(group.members, [&](const auto& member) {
    if constexpr (requires { member.target_assignment; }) {
      if (!sees_all(member.target_assignment)) return false;
    }
    return sees_all(member.assignment);
  });
  if (!is_seen) hide_group(group, "The group has described topic(s) that the client is not authorized to describe.");
}

// Checks the topics in the topology of a streams group.
template <typename Group>
void hide_unauthorized_topology(const HandlerContext& context, Group& group) {
  if (!group.topology || !group.topology->subtopologies) return;
  const auto sees = [&](const std::string& name) { return can_describe_topic(context, name); };
  const auto sees_internal = [&](const auto& topic) { return sees(topic.name); };
  bool is_seen = std::ranges::all_of(*group.topology->subtopologies, [&](const auto& part) {
    return std::ranges::all_of(part.source_topics, sees) && std::ranges::all_of(part.repartition_sink_topics, sees) &&
           std::ranges::all_of(part.repartition_source_topics, sees_internal) &&
           std::ranges::all_of(part.state_changelog_topics, sees_internal);
  });
  // The description also names sink topics and the topics of global stores.
  const auto sees_node = [&](const auto& node) {
    return std::ranges::all_of(node.source_topics, sees) && (!node.sink_topic || sees(*node.sink_topic));
  };
  if (const auto& graph = group.topology_description) {
    for (const auto& part : graph->subtopologies) is_seen = is_seen && std::ranges::all_of(part.nodes, sees_node);
    for (const auto& store : graph->global_stores) is_seen = is_seen && sees_node(store.source);
  }
  if (!is_seen) hide_group(group, "The described group uses topics that the client is not authorized to describe.");
}

}  // namespace weir::server
