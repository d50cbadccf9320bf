#include "weir/metadata/controller/internal_replicas.h"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>

#include "weir/base/weir_topics.h"
#include "weir/metadata/broker_kind.h"
#include "weir/metadata/controller/config_checks.h"
#include "weir/metadata/controller/partition_change.h"
#include "weir/metadata/controller/replica_placer.h"
#include "weir/metadata/controller/request_decisions.h"

namespace weir::metadata {
namespace {

constexpr size_t kInternalReplicationFactor = 3;
constexpr std::string_view kMinInsyncOption = "min.insync.replicas";

// The factor with which the topic would be created in a large cluster.
size_t wanted_replication_factor(const ControllerContext& context, std::string_view topic) {
  if (is_sql_state_topic(topic)) return kInternalReplicationFactor;
  const std::string_view option = topic == kOffsetsTopic        ? "offsets.topic.replication.factor"
                                  : topic == kTransactionsTopic ? "transaction.state.log.replication.factor"
                                  : topic == kShareStateTopic   ? "share.coordinator.state.topic.replication.factor"
                                                                : "default.replication.factor";
  const std::optional<int64_t> configured = broker_number_set(context.configs(), option);
  return configured ? static_cast<size_t>(std::max<int64_t>(*configured, 1)) : kInternalReplicationFactor;
}

std::vector<BrokerId> registered_replicas(const MetadataImage& image, const Partition& partition) {
  std::vector<BrokerId> replicas = partition.replicas;
  std::erase_if(replicas, [&](BrokerId id) { return image.broker(id) == nullptr; });
  return replicas;
}

// Returns the new replicas of a partition, or nothing if it cannot gain one now.
std::vector<BrokerId> grown_replicas(const ControllerContext& context, const Topic& topic, const Partition& partition,
                                     size_t factor, std::vector<PlacementBroker> brokers) {
  const std::vector<BrokerId> current = registered_replicas(context.image, partition);
  if (current.size() >= factor || is_reassigning(partition) || partition.leader == kNoBroker) return {};
  for (const BrokerId id : current) {
    const Broker& broker = *context.image.broker(id);
    if (!is_weir_broker(broker)) return {};
    if (std::ranges::count(brokers, id, &PlacementBroker::id) == 0) brokers.push_back({id, broker.rack});
  }
  std::vector<BrokerId> replicas = extend_replicas(brokers, topic, current, std::min(factor, brokers.size()), context.random);
  // An unavailable broker is chosen only for lack of others, or for its rack. It gets the replica when it returns.
  std::erase_if(replicas, [&](BrokerId id) {
    return std::ranges::count(current, id) == 0 && std::ranges::find(brokers, id, &PlacementBroker::id)->fenced;
  });
  return replicas.size() > current.size() ? replicas : std::vector<BrokerId>();
}

bool has_min_insync_of_one(const MetadataImage& image, const std::string& topic) {
  const auto& overrides = image.topic_config(topic);
  const auto* const value = overrides.find(kMinInsyncOption);
  return value != nullptr && *value == "1";
}

void set_topic_min_insync(Draft& draft, const std::string& topic, std::optional<std::string> value) {
  std::vector<MetadataRecord> change;
  change.emplace_back(protocol::ConfigRecord{static_cast<int8_t>(ConfigResourceType::kTopic), topic,
                                             std::string(kMinInsyncOption), std::move(value)});
  for (MetadataRecord& record : elr_changes_for(draft.context(), change)) draft.add(std::move(record));
  draft.add(std::move(change.front()));
}

// Returns the number of reassignments that it has started.
size_t grow_topic(Draft& draft, const Topic& topic, const std::vector<PlacementBroker>& brokers) {
  const size_t factor = wanted_replication_factor(draft.context(), topic.name);
  const auto min_insync = static_cast<size_t>(partition_rules(draft.context(), topic).min_insync_replicas);
  size_t started = 0;
  bool had_two_replicas = false;
  for (const auto& [index, partition] : topic.partitions) {
    // The draft's topic has the replicas that were added to earlier partitions.
    std::vector<BrokerId> replicas = grown_replicas(draft.context(), *draft.image().topic(topic.id), *partition, factor, brokers);
    if (replicas.empty()) continue;
    // A step after which writes need every replica would make the topic less available than it is.
    if (replicas.size() < factor && replicas.size() <= min_insync && replicas.size() > partition->replicas.size()) continue;
    had_two_replicas = had_two_replicas || (partition->replicas.size() == 2 && replicas.size() > 2);
    if (start_reassignment(draft, topic.name, index, std::move(replicas))) ++started;
  }
  // prepare_for_third_broker() has set this override, which is too low for three replicas.
  if (had_two_replicas && !is_sql_state_topic(topic.name) && has_min_insync_of_one(draft.image(), topic.name))
    set_topic_min_insync(draft, topic.name, std::nullopt);
  return started;
}

}  // namespace

void InternalReplicas::note_removed_replicas(const Topic& topic, MonoTime now) {
  const Topic* const before = previous_ == nullptr ? nullptr : previous_->topic(topic.id);
  if (before == nullptr || before == &topic) return;
  for (const auto& [index, old] : before->partitions) {
    const Partition* const partition = topic.partition(index);
    for (const BrokerId id : old->replicas) {
      if (partition != nullptr && std::ranges::count(partition->replicas, id) == 0) draining_until_[id] = now + kDrainPeriod;
    }
  }
}

std::set<BrokerId> InternalReplicas::draining_brokers(const MetadataImage& image, MonoTime now) {
  for (const auto& [name, topic] : image.topics_by_name) {
    for (const auto& [index, partition] : topic->partitions) {
      for (const BrokerId id : partition->removing_replicas) draining_until_[id] = now + kDrainPeriod;
    }
  }
  std::erase_if(draining_until_, [&](const auto& one) { return one.second <= now || image.broker(one.first) == nullptr; });
  std::set<BrokerId> brokers;
  for (const auto& [id, until] : draining_until_) brokers.insert(id);
  return brokers;
}

std::vector<MetadataRecord> InternalReplicas::plan(const ControllerContext& context, ImageRef image, MonoTime now) {
  if (image == previous_ && is_complete_) return {};
  Draft draft(context);
  std::vector<const Topic*> lacking;
  size_t reassignments = 0;
  for (auto entry = image->topics_by_name.lower_bound("_"); entry != image->topics_by_name.end(); ++entry) {
    const Topic& topic = *(*entry).value;
    if (!topic.name.starts_with('_')) break;
    if (!has_managed_replicas(topic.name)) continue;
    note_removed_replicas(topic, now);
    size_t fewest_replicas = SIZE_MAX;
    size_t fewest_in_sync = SIZE_MAX;
    for (const auto& [index, partition] : topic.partitions) {
      fewest_replicas = std::min(fewest_replicas, registered_replicas(*image, *partition).size());
      fewest_in_sync = std::min(fewest_in_sync, partition->isr.size());
      reassignments += is_reassigning(*partition) ? 1 : 0;
    }
    if (fewest_replicas < std::min(wanted_replication_factor(context, topic.name), image->brokers.size()))
      lacking.push_back(&topic);
    // With 1, no replica is known to be complete when the last leader does not return after a crash of all nodes.
    if (is_sql_state_topic(topic.name) && fewest_in_sync >= kInternalReplicationFactor &&
        has_min_insync_of_one(*image, topic.name))
      set_topic_min_insync(draft, topic.name, "2");
  }
  previous_ = image;
  is_complete_ = lacking.empty();
  if (is_complete_) return std::move(draft).take();

  const std::set<BrokerId> draining = draining_brokers(*image, now);
  std::vector<PlacementBroker> brokers;
  for (PlacementBroker& candidate : placement_brokers(*image)) {
    const Broker& broker = *image->broker(candidate.id);
    candidate.fenced =
        candidate.fenced || draining.contains(broker.id) || (context.full != nullptr && context.full->is_full(broker));
    if (is_weir_broker(broker)) brokers.push_back(std::move(candidate));
  }
  for (const Topic* const topic : lacking) {
    if (reassignments < kReassignmentsMax) reassignments += grow_topic(draft, *topic, brokers);
  }
  return std::move(draft).take();
}

}  // namespace weir::metadata
