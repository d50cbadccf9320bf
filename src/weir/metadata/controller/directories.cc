#include "weir/metadata/controller/request_decisions.h"

#include <algorithm>

#include "weir/metadata/controller/brokers.h"
#include "weir/metadata/controller/draft.h"
#include "weir/metadata/controller/partition_change.h"
#include "weir/metadata/controller/placement.h"
#include "weir/metadata/metadata_version.h"

namespace weir::metadata {
namespace {

bool has_intact_replica(const MetadataImage& image, const Partition& partition) {
  for (size_t i = 0; i < partition.replicas.size(); ++i) {
    const Broker* broker = image.broker(partition.replicas[i]);
    if (broker != nullptr && has_directory(*broker, partition.directories.at(i))) return true;
  }
  return false;
}

ErrorCode assign_one(Draft& draft, BrokerId id, Uuid directory, Uuid topic_id, PartitionIndex index) {
  const TopicRef* found = draft.image().topics_by_id.find(topic_id);
  if (found == nullptr) return ErrorCode::kUnknownTopicId;
  const TopicRef topic = *found;  // keep it alive: the draft replaces it
  const Partition* partition = topic->partition(index);
  if (partition == nullptr) return ErrorCode::kUnknownTopicOrPartition;
  const auto replica = std::ranges::find(partition->replicas, id);
  if (replica == partition->replicas.end()) return ErrorCode::kNotLeaderOrFollower;
  const Uuid before = partition->directories.at(static_cast<size_t>(replica - partition->replicas.begin()));
  const Broker& broker = *draft.image().broker(id);
  PartitionUpdate update;
  update.directory = {id, directory};
  PartitionRules rules = partition_rules(draft.context(), *topic);
  if (!has_directory(broker, directory)) {
    update.isr = partition->isr;
    std::erase(*update.isr, id);
    rules.fencing = id;
  } else if (!has_directory(broker, before)) {
    // The lost directory keeps the empty replica from being elected, even uncleanly, in place of one that has records. The broker
    // reports the new directory again when the partition gets a leader.
    if (partition->leader == kNoBroker && has_intact_replica(draft.image(), *partition)) return ErrorCode::kNone;
    update.unclean_restart = id;
    update.lost_all_records = true;
  }
  if (auto change = change_partition(rules, topic_id, index, *partition, update)) draft.add(std::move(*change));
  if (!update.lost_all_records) return ErrorCode::kNone;
  // The replica is an acceptable leader from now on.
  const Partition assigned = *draft.image().partition(topic_id, index);
  if (auto change = change_partition(rules, topic_id, index, assigned, {})) draft.add(std::move(*change));
  return ErrorCode::kNone;
}

}  // namespace

Result<Decision<protocol::AssignReplicasToDirsResponse>> assign_replicas_to_dirs(
    const ControllerContext& context, const protocol::AssignReplicasToDirsRequest& request) {
  if (!has_directories(context.image.feature_level("metadata.version"))) {
    return fail(ErrorCode::kUnsupportedVersion, "the cluster's metadata.version does not support directory IDs");
  }
  WEIR_CHECK(registered_broker(context.image, request.broker_id, request.broker_epoch));
  Draft draft(context);
  protocol::AssignReplicasToDirsResponse response;
  for (const auto& directory : request.directories) {
    auto& in_directory = response.directories.emplace_back();
    in_directory.id = directory.id;
    for (const auto& topic : directory.topics) {
      auto& in_topic = in_directory.topics.emplace_back();
      in_topic.topic_id = topic.topic_id;
      for (const auto& partition : topic.partitions) {
        const ErrorCode code = assign_one(draft, request.broker_id, directory.id, topic.topic_id, partition.partition_index);
        in_topic.partitions.push_back({partition.partition_index, code});
      }
    }
  }
  return Decision<protocol::AssignReplicasToDirsResponse>{std::move(draft).take(), std::move(response), false};
}

}  // namespace weir::metadata
