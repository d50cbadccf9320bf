#include "weir/metadata/recovery.h"

#include <algorithm>
#include <memory>

#include <fmt/format.h>

#include "weir/metadata/controller/placement.h"

namespace weir::metadata {
namespace {

// In order of preference.
enum class ReplicaQuality : uint8_t { kInSync, kOutOfSync, kEmpty };

void remove_lost_nodes(MetadataImage& image, const std::set<BrokerId>& lost) {
  for (const BrokerId id : lost) {
    image.brokers.erase(id);
    image.controllers.erase(id);
    image.configs.erase(ConfigResource{ConfigResourceType::kBroker, fmt::to_string(id)});
  }
  const auto brokers = image.brokers;
  for (const auto& [id, broker] : brokers) {
    Broker fenced = *broker;
    fenced.fenced = true;
    image.brokers.set(id, std::make_shared<const Broker>(std::move(fenced)));
  }
}

struct RecoveredPartition {
  Partition partition;
  ReplicaQuality quality = ReplicaQuality::kEmpty;
};

// `image` has only the remaining brokers. `fallback` receives a partition that has no remaining replica.
RecoveredPartition recover_partition(const MetadataImage& image, const Partition& old, BrokerId survivor, bool has_local_log,
                                     BrokerId fallback) {
  RecoveredPartition recovered;
  Partition& next = recovered.partition;
  size_t best = 0;
  for (size_t i = 0; i < old.replicas.size(); ++i) {
    const BrokerId id = old.replicas[i];
    const Broker* broker = image.broker(id);
    if (broker == nullptr) continue;
    const bool has_log = has_directory(*broker, old.directories.at(i)) && (id != survivor || has_local_log);
    const bool is_complete = std::ranges::count(old.isr, id) + std::ranges::count(old.elr, id) > 0;
    const ReplicaQuality quality =
        !has_log ? ReplicaQuality::kEmpty : (is_complete ? ReplicaQuality::kInSync : ReplicaQuality::kOutOfSync);
    // The survivor's metadata is as old as its logs, so another in-sync replica has at least its acknowledged records.
    const bool wins_tie =
        quality == ReplicaQuality::kInSync ? next.replicas.empty() || next.replicas[best] == survivor : id == survivor;
    if (quality < recovered.quality || (quality == recovered.quality && wins_tie)) {
      best = next.replicas.size();
      recovered.quality = quality;
    }
    next.replicas.push_back(id);
    next.directories.push_back(old.directories[i]);
  }
  if (next.replicas.empty()) {
    next.replicas = {fallback};
    next.directories.resize(1);
  }
  if (recovered.quality == ReplicaQuality::kEmpty) next.directories[best] = default_directory(image, next.replicas[best]);
  next.isr = {next.replicas[best]};
  next.leader_epoch = LeaderEpoch(old.leader_epoch.value() + kRecoveryPartitionEpochGap);
  next.partition_epoch = old.partition_epoch + kRecoveryPartitionEpochGap;
  return recovered;
}

}  // namespace

Result<RecoveredMetadata> recover_metadata(const MetadataImage& image, const RecoveryInput& input) {
  RecoveredMetadata recovered;
  MetadataImage& next = recovered.image;
  next = image;
  remove_lost_nodes(next, input.lost);
  next.next_producer_id = ProducerId(image.next_producer_id.value() + kRecoveryProducerIdGap);
  if (next.brokers.empty() && !image.topics_by_name.empty()) {
    return fail(ErrorCode::kInvalidRequest,
                "no broker remains to hold the partitions; restore a backup into a new cluster instead");
  }
  for (const auto& [name, topic] : image.topics_by_name) {
    const BrokerId fallback = next.broker(input.survivor) != nullptr ? input.survivor : (*next.brokers.begin()).key;
    Topic changed = *topic;
    for (const auto& [index, old] : topic->partitions) {
      std::string label = fmt::format("{}-{}", name, index);
      if (std::max(old->leader_epoch.value(), old->partition_epoch) > INT32_MAX - 2 * kRecoveryPartitionEpochGap) {
        return fail(ErrorCode::kInvalidRequest,
                    fmt::format("the epochs of {} are exhausted; restore a backup into a new cluster instead", label));
      }
      RecoveredPartition one = recover_partition(next, *old, input.survivor, input.local_logs.contains({name, index}), fallback);
      changed.partitions.set(index, std::make_shared<const Partition>(std::move(one.partition)));
      switch (one.quality) {
        case ReplicaQuality::kInSync: ++recovered.in_sync; break;
        case ReplicaQuality::kOutOfSync: recovered.out_of_sync.push_back(std::move(label)); break;
        case ReplicaQuality::kEmpty: recovered.empty.push_back(std::move(label)); break;
      }
    }
    const TopicRef shared = std::make_shared<const Topic>(std::move(changed));
    next.topics_by_name.set(name, shared);
    next.topics_by_id.set(shared->id, shared);
  }
  return recovered;
}

}  // namespace weir::metadata
