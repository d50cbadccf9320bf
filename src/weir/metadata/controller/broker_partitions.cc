#include "weir/metadata/controller/broker_partitions.h"

#include <algorithm>

#include "weir/metadata/controller/partition_change.h"

namespace weir::metadata {
namespace {

// `update` returns the change for a partition, or nullopt to skip it.
template <typename UpdateOf>
void change_where(Draft& draft, BrokerId fencing, BrokerId unfencing, UpdateOf update) {
  const auto topics = draft.image().topics_by_id;  // a copy, so each partition is visited once
  for (const auto& [id, topic] : topics) {
    std::optional<PartitionRules> rules;
    for (const auto& [index, partition] : topic->partitions) {
      const std::optional<PartitionUpdate> requested = update(id, *partition);
      if (!requested) continue;
      if (!rules) {
        rules.emplace(partition_rules(draft.context(), *topic));
        rules->fencing = fencing;
        rules->unfencing = unfencing;
      }
      if (auto change = change_partition(*rules, id, index, *partition, *requested)) draft.add(std::move(*change));
    }
  }
}

PartitionUpdate isr_without(const Partition& partition, BrokerId broker) {
  PartitionUpdate update;
  update.isr = partition.isr;
  std::erase(*update.isr, broker);
  return update;
}

// `fenced` is 1 to fence and -1 to unfence, as in the record.
protocol::BrokerRegistrationChangeRecord state_change(const Broker& broker, int8_t fenced) {
  return {.broker_id = broker.id, .broker_epoch = broker.epoch, .fenced = fenced};
}

// Bumps the leader epoch of the broker's single-replica partitions. Records acknowledged in the current epoch may be lost, and a
// consumer that has read them can detect that only by the epoch.
void bump_single_replica_epochs(Draft& draft, BrokerId broker) {
  const auto topics = draft.image().topics_by_id;
  for (const auto& [id, topic] : topics) {
    for (const auto& [index, partition] : topic->partitions) {
      if (partition->leader != broker || partition->replicas.size() > 1) continue;
      draft.add(protocol::PartitionChangeRecord{.partition_id = index, .topic_id = id, .leader = broker});
    }
  }
}

}  // namespace

void remove_from_partitions(Draft& draft, BrokerId broker, RemovalReason reason, const std::set<Uuid>& intact_topics) {
  const bool elr_enabled = is_elr_enabled(draft.image());
  const bool is_seen =
      std::ranges::any_of(draft.image().brokers, [&](const auto& other) { return other.key != broker && !other.value->fenced; });
  const bool leaves_single = elr_enabled || (reason == RemovalReason::kFenced && is_seen);
  if (reason == RemovalReason::kUncleanRestart && !leaves_single) bump_single_replica_epochs(draft, broker);
  change_where(draft, broker, kNoBroker, [&](Uuid topic, const Partition& partition) -> std::optional<PartitionUpdate> {
    const bool unclean = reason == RemovalReason::kUncleanRestart && elr_enabled && !intact_topics.contains(topic);
    const bool counts = partition.leader == broker || std::ranges::contains(partition.isr, broker);
    if (!counts && !(unclean && std::ranges::contains(partition.elr, broker))) return std::nullopt;
    if (partition.replicas.size() == 1 && !leaves_single) return std::nullopt;
    PartitionUpdate update = isr_without(partition, broker);
    if (unclean) update.unclean_restart = broker;
    return update;
  });
}

void remove_offline_replicas(Draft& draft, BrokerId broker, const std::vector<Uuid>& directories) {
  change_where(draft, broker, kNoBroker, [&](Uuid /*topic*/, const Partition& partition) -> std::optional<PartitionUpdate> {
    const auto at = std::ranges::find(partition.replicas, broker);
    if (at == partition.replicas.end()) return std::nullopt;
    const Uuid directory = partition.directories.at(static_cast<size_t>(at - partition.replicas.begin()));
    if (!std::ranges::contains(directories, directory)) return std::nullopt;
    return isr_without(partition, broker);
  });
}

void remove_full_replicas(Draft& draft, BrokerId broker, const MetadataImage* checked) {
  const bool has_same_rules = checked != nullptr && checked->brokers.same_tree(draft.image().brokers) &&
                              checked->configs.same_tree(draft.image().configs);
  const auto topics = draft.image().topics_by_id;
  for (const auto& [id, topic] : topics) {
    if (has_same_rules && checked->topic(id) == topic.get()) continue;
    std::optional<PartitionRules> known;
    for (const auto& [index, partition] : topic->partitions) {
      if (partition->isr.size() < 2 || !std::ranges::contains(partition->isr, broker)) continue;
      const PartitionRules& rules = known ? *known : known.emplace(partition_rules(draft.context(), *topic));
      const auto has_space = [&](BrokerId other) {
        return !rules.is_full(*partition, other) && rules.is_acceptable_leader(*partition, other);
      };
      if (!rules.is_full(*partition, broker) || std::ranges::none_of(partition->isr, has_space)) continue;
      PartitionUpdate update;
      if (static_cast<int64_t>(partition->isr.size()) > rules.min_insync_replicas) {
        update = isr_without(*partition, broker);
        // Within an epoch, the leader waits for a replica that was caught up recently, and proposes to add it again.
        update.bump_leader_epoch = true;
      }
      if (auto change = change_partition(rules, id, index, *partition, update)) draft.add(std::move(*change));
    }
  }
}

void mark_unassigned_replicas_lost(Draft& draft, BrokerId broker) {
  change_where(draft, broker, kNoBroker, [&](Uuid /*topic*/, const Partition& partition) -> std::optional<PartitionUpdate> {
    const auto at = std::ranges::find(partition.replicas, broker);
    if (at == partition.replicas.end() || partition.replicas.size() == 1) return std::nullopt;
    const Uuid directory = partition.directories.at(static_cast<size_t>(at - partition.replicas.begin()));
    if (directory != kDirectoryUnassigned && directory != kDirectoryMigrating) return std::nullopt;
    PartitionUpdate update;
    update.directory = {broker, kDirectoryLost};
    return update;
  });
}

void elect_missing_leaders(Draft& draft, BrokerId unfencing) {
  change_where(draft, kNoBroker, unfencing, [&](Uuid /*topic*/, const Partition& partition) -> std::optional<PartitionUpdate> {
    if (partition.leader != kNoBroker || (unfencing != kNoBroker && !std::ranges::contains(partition.replicas, unfencing)))
      return std::nullopt;
    return PartitionUpdate();
  });
}

void recompute_elr(Draft& draft) {
  change_where(draft, kNoBroker, kNoBroker, [](Uuid /*topic*/, const Partition& partition) -> std::optional<PartitionUpdate> {
    // Nothing commits without a leader, so the ELR stays valid.
    if (partition.leader == kNoBroker || partition.elr.empty()) return std::nullopt;
    return PartitionUpdate();
  });
}

void fence(Draft& draft, const Broker& broker) {
  const protocol::BrokerRegistrationChangeRecord change = state_change(broker, 1);
  const bool changes = !broker.fenced;
  remove_from_partitions(draft, change.broker_id, RemovalReason::kFenced);
  if (changes) draft.add(change);
}

void unfence(Draft& draft, const Broker& broker) {
  const protocol::BrokerRegistrationChangeRecord change = state_change(broker, -1);
  if (broker.fenced) draft.add(change);
  elect_missing_leaders(draft, change.broker_id);
}

bool has_leaderships(const MetadataImage& image, BrokerId broker) {
  return std::ranges::any_of(image.topics_by_id, [&](const auto& topic) {
    return std::ranges::any_of(topic.value->partitions, [&](const auto& entry) { return entry.value->leader == broker; });
  });
}

}  // namespace weir::metadata
