// Validates a StreamsGroupHeartbeat request independently of the group's state.
#include <fmt/format.h>

#include "weir/base/internal_topics.h"
#include "weir/base/topic_name.h"
#include "weir/base/weir_topics.h"
#include "weir/coordinator/group/modern/member.h"
#include "weir/coordinator/group/streams/machine.h"

namespace weir::coordinator::streams {
namespace {

using Request = protocol::StreamsGroupHeartbeatRequest;

std::unexpected<Error> invalid_request(std::string reason) { return fail(ErrorCode::kInvalidRequest, std::move(reason)); }
std::unexpected<Error> invalid_topology(std::string reason) {
  return fail(ErrorCode::kStreamsInvalidTopology, std::move(reason));
}

// Rejects the features that Kafka 4.4 does not support either.
Result<void> check_features(const Request& request) {
  if (!request.topology) return {};
  for (const Request::Subtopology& part : request.topology->subtopologies) {
    if (!part.source_topic_regex.empty()) return invalid_request("Regular expressions for source topics are not supported yet.");
  }
  return {};
}

Result<void> check_topic(const std::string& name) {
  if (is_internal_topic(name) || is_sql_state_topic(name))
    return invalid_topology("Use of Kafka internal topics " + name + " in a Kafka Streams topology is prohibited.");
  if (!is_topic_name(name)) return invalid_topology("Topic names " + name + " are not valid topic names.");
  return {};
}

Result<void> check_topology(const Request::Topology& topology) {
  if (topology.epoch < 0) return invalid_request("Topology epoch must be non-negative.");
  for (const Request::Subtopology& part : topology.subtopologies) {
    for (const std::string& topic : part.source_topics) WEIR_CHECK(check_topic(topic));
    for (const std::string& topic : part.repartition_sink_topics) WEIR_CHECK(check_topic(topic));
    for (const Request::TopicInfo& topic : part.repartition_source_topics) WEIR_CHECK(check_topic(topic.name));
    for (const Request::TopicInfo& topic : part.state_changelog_topics) {
      WEIR_CHECK(check_topic(topic.name));
      if (topic.partitions == 0) continue;
      return invalid_topology(fmt::format("Changelog topic {} must have an undefined partition count, but it is set to {}.",
                                          topic.name, topic.partitions));
    }
  }
  return {};
}

}  // namespace

Result<void> check(const Request& request) {
  WEIR_CHECK(check_features(request));
  if (request.member_id.empty()) return invalid_request("MemberId can't be empty.");
  if (request.group_id.empty()) return invalid_request("GroupId can't be empty.");
  if (request.instance_id && request.instance_id->empty()) return invalid_request("InstanceId can't be empty.");
  if (request.rack_id && request.rack_id->empty()) return invalid_request("RackId can't be empty.");
  const auto has_tasks = [](const auto& tasks) { return tasks && !tasks->empty(); };
  if (request.member_epoch == modern::kJoinEpoch) {
    if (request.rebalance_timeout_ms == -1) return invalid_request("RebalanceTimeoutMs must be provided in first request.");
    if (has_tasks(request.active_tasks)) return invalid_request("ActiveTasks must be empty when (re-)joining.");
    if (has_tasks(request.standby_tasks)) return invalid_request("StandbyTasks must be empty when (re-)joining.");
    if (has_tasks(request.warmup_tasks)) return invalid_request("WarmupTasks must be empty when (re-)joining.");
    if (!request.topology) return invalid_request("Topology must be non-null when (re-)joining.");
    WEIR_CHECK(check_topology(*request.topology));
  } else if (request.member_epoch == modern::kStaticLeaveEpoch && !request.instance_id) {
    return invalid_request("InstanceId can't be null.");
  } else if (request.member_epoch < modern::kStaticLeaveEpoch) {
    return invalid_request(fmt::format("MemberEpoch is {}, but must be greater than or equal to -2.", request.member_epoch));
  } else if (request.topology) {
    return invalid_request("Topology can only be provided when (re-)joining.");
  }
  const bool has_some = request.active_tasks || request.standby_tasks || request.warmup_tasks;
  const bool has_all = request.active_tasks && request.standby_tasks && request.warmup_tasks;
  if (has_some && !has_all) return invalid_request("If one task-type is non-null, all must be non-null.");
  return {};
}

}  // namespace weir::coordinator::streams
