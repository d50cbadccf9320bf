#include "weir/metadata/controller/request_decisions.h"

#include <algorithm>
#include <set>

#include "weir/metadata/controller/brokers.h"
#include "weir/metadata/controller/draft.h"
#include "weir/metadata/controller/partition_change.h"

namespace weir::metadata {
namespace {

using PartitionRequest = protocol::AlterPartitionRequest::PartitionData;
using PartitionResult = protocol::AlterPartitionResponse::PartitionData;
using Member = protocol::AlterPartitionRequest::BrokerState;

// Version 2 lists the brokers without their epochs.
std::vector<Member> members_of(const PartitionRequest& requested) {
  std::vector<Member> members = requested.new_isr_with_epochs;
  for (const BrokerId id : requested.new_isr) members.push_back({id, kNoBrokerEpoch});
  return members;
}

ErrorCode check_epochs(BrokerId leader, const Partition& partition, const PartitionRequest& requested) {
  if (requested.leader_epoch > partition.leader_epoch || requested.partition_epoch > partition.partition_epoch) {
    return ErrorCode::kNotController;
  }
  if (requested.leader_epoch < partition.leader_epoch) return ErrorCode::kFencedLeaderEpoch;
  if (partition.leader != leader) return ErrorCode::kInvalidRequest;
  if (requested.partition_epoch < partition.partition_epoch) return ErrorCode::kInvalidUpdateVersion;
  return ErrorCode::kNone;
}

bool may_be_in_sync(const MetadataImage& image, const Member& member) {
  const Broker* broker = image.broker(member.broker_id);
  return broker != nullptr && !broker->fenced && !broker->in_controlled_shutdown &&
         (member.broker_epoch == kNoBrokerEpoch || member.broker_epoch == broker->epoch);
}

ErrorCode check_set(const MetadataImage& image, const Partition& partition, const PartitionRequest& requested,
                    const std::vector<Member>& members) {
  std::set<BrokerId> ids;
  for (const Member& member : members) {
    const bool is_replica = std::ranges::find(partition.replicas, member.broker_id) != partition.replicas.end();
    if (!is_replica || !ids.insert(member.broker_id).second) return ErrorCode::kInvalidRequest;
  }
  if (!ids.contains(partition.leader)) return ErrorCode::kInvalidRequest;
  const auto recovery = static_cast<LeaderRecoveryState>(requested.leader_recovery_state);
  if (recovery != LeaderRecoveryState::kRecovered) {
    const bool still_recovering = recovery == LeaderRecoveryState::kRecovering && partition.recovery_state == recovery;
    if (!still_recovering || members.size() > 1) return ErrorCode::kInvalidRequest;
  }
  const bool all_eligible = std::ranges::all_of(members, [&](const Member& member) { return may_be_in_sync(image, member); });
  return all_eligible ? ErrorCode::kNone : ErrorCode::kIneligibleReplica;
}

void describe(const Partition& partition, PartitionResult& result) {
  result.leader_id = partition.leader;
  result.leader_epoch = partition.leader_epoch;
  result.isr = partition.isr;
  result.leader_recovery_state = static_cast<int8_t>(partition.recovery_state);
  result.partition_epoch = partition.partition_epoch;
}

PartitionResult alter(Draft& draft, BrokerId leader, const Topic& topic, const PartitionRequest& requested) {
  PartitionResult result;
  result.partition_index = requested.partition_index;
  const Partition* partition = topic.partition(requested.partition_index);
  if (partition == nullptr) {
    result.error_code = ErrorCode::kUnknownTopicOrPartition;
    return result;
  }
  const std::vector<Member> members = members_of(requested);
  result.error_code = check_epochs(leader, *partition, requested);
  if (result.error_code == ErrorCode::kNone) result.error_code = check_set(draft.image(), *partition, requested, members);
  if (result.error_code != ErrorCode::kNone) return result;
  PartitionUpdate update;
  update.isr.emplace();
  for (const Member& member : members) update.isr->push_back(member.broker_id);
  update.recovery_state = static_cast<LeaderRecoveryState>(requested.leader_recovery_state);
  const PartitionRules rules = partition_rules(draft.context(), topic);
  if (auto change = change_partition(rules, topic.id, requested.partition_index, *partition, update))
    draft.add(std::move(*change));
  const Partition& then = *draft.image().partition(topic.id, requested.partition_index);
  if (then.leader != leader) {
    result.error_code = ErrorCode::kNewLeaderElected;
  } else {
    describe(then, result);
  }
  return result;
}

}  // namespace

Result<Decision<protocol::AlterPartitionResponse>> alter_partition(const ControllerContext& context,
                                                                   const protocol::AlterPartitionRequest& request) {
  WEIR_CHECK(registered_broker(context.image, request.broker_id, request.broker_epoch));
  Draft draft(context);
  protocol::AlterPartitionResponse response;
  for (const auto& requested : request.topics) {
    auto& result = response.topics.emplace_back();
    result.topic_id = requested.topic_id;
    for (const PartitionRequest& partition : requested.partitions) {
      // Look the topic up again: each change replaces it in the draft.
      if (const TopicRef* topic = draft.image().topics_by_id.find(requested.topic_id)) {
        const TopicRef held = *topic;
        result.partitions.push_back(alter(draft, request.broker_id, *held, partition));
      } else {
        result.partitions.push_back({.partition_index = partition.partition_index, .error_code = ErrorCode::kUnknownTopicId});
      }
    }
  }
  return Decision<protocol::AlterPartitionResponse>{std::move(draft).take(), std::move(response), false};
}

}  // namespace weir::metadata
