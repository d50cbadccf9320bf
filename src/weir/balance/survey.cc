#include "weir/balance/survey.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/weir_topics.h"
#include "weir/metadata/controller/partition_change.h"
#include "weir/metadata/controller/placement.h"

namespace weir::balance {
namespace {

// Moves fill and empty a disk only to this far below the threshold, so that one move does not cause another.
constexpr int64_t kDiskMarginPercent = 5;
// A round is short, because failures are handled between rounds.
constexpr size_t kRoundChangesMax = 500;
constexpr size_t kRoundReplicasPerNodeMax = 50;
constexpr int64_t kRoundCopySeconds = 120;
constexpr size_t kFaultTolerantReplicas = 3;

// Returns the obstacle, if there is one.
std::string apply_disk_limits(const std::optional<DiskReport>& disk, int64_t threshold_percent, PlacementNode& node) {
  if (threshold_percent == 100) return {};
  if (!disk) {
    node.is_eligible = false;
    return "has not reported its disk usage";
  }
  node.free_bytes = disk->total_bytes * (threshold_percent - kDiskMarginPercent) / 100 - disk->used_bytes;
  const int64_t percent = disk->used_bytes * 100 / disk->total_bytes;
  if (percent >= threshold_percent) node.excess_bytes = -node.free_bytes;
  return node.free_bytes < 0 ? fmt::format("has a disk that is {}% full (see weir.balance.disk.percent)", percent) : "";
}

// A partition grows in one step: with two replicas and min.insync.replicas=2, every write would need both.
size_t wanted_replicas(const metadata::ConfigContext& config, const NodeSurvey& survey) {
  int64_t wanted = effective_broker_number(config, "weir.balance.replicas.min");
  if (wanted == 0) wanted = broker_number_set(config, "default.replication.factor").value_or(kFaultTolerantReplicas);
  const auto count = static_cast<size_t>(std::max<int64_t>(wanted, 1));
  return count <= survey.nodes.size() - survey.obstacles.size() ? count : 1;
}

struct PartitionSurvey {
  std::vector<client::Placement> placements;
  std::vector<PartitionTraits> traits;
  std::map<std::string_view, size_t> first_of_topic;
  std::map<std::string_view, size_t> obstacles;  // partition counts
  std::set<BrokerId> unregistered;
  std::set<size_t> reassigning;  // the partitions whose reassignments can progress
};

void survey_topic(const metadata::ConfigContext& config, const metadata::Topic& topic, PartitionSurvey& survey) {
  const metadata::ConfigMap& overrides = config.image.topic_config(topic.name);
  const bool is_internal = has_managed_replicas(topic.name);
  // For the other topics, a round lowers the option as far as it needs; see round.h.
  const bool keeps_min_insync = is_internal || overrides.contains("min.insync.replicas");
  const int64_t min_insync = keeps_min_insync ? effective_topic_number(config, overrides, "min.insync.replicas") : 1;
  survey.first_of_topic[topic.name] = survey.placements.size();
  for (const auto& [index, partition] : topic.partitions) {
    Mobility mobility = Mobility::kFixed;
    if (is_reassigning(*partition)) {
      const auto is_alive = [&](BrokerId id) { return config.image.is_alive(id); };
      if (partition->leader != kNoBroker && std::ranges::all_of(partition->adding_replicas, is_alive))
        survey.reassigning.insert(survey.placements.size());
      ++survey.obstacles["in other reassignments"];
    } else if (partition->leader == kNoBroker) {
      ++survey.obstacles["without a leader"];
    } else if (std::ssize(partition->replicas) < min_insync) {
      ++survey.obstacles["with fewer replicas than their min.insync.replicas"];
    } else if (partition->isr.size() < partition->replicas.size()) {
      mobility = Mobility::kRepairOnly;
      ++survey.obstacles["with replicas out of sync"];
      for (const BrokerId id : partition->replicas) {
        if (config.image.broker(id) == nullptr) survey.unregistered.insert(id);
      }
    } else {
      mobility = Mobility::kFree;
    }
    survey.placements.push_back({topic.name, index, target_replicas(*partition)});
    survey.traits.push_back({.mobility = mobility, .may_grow = !is_internal});
  }
}

// A partition that no broker lists gets an upper bound as its size.
void estimate_sizes(const metadata::MetadataImage& image, NodeSurvey& brokers, PartitionSurvey& partitions) {
  for (PlacementNode& node : brokers.nodes) {
    const auto disk = brokers.disks.find(node.id);
    if (disk == brokers.disks.end()) continue;
    for (const ReplicaSize& replica : disk->second.largest) {
      if (partition_of(image, {replica.topic, replica.partition, {}}) == nullptr) continue;
      const size_t p = partitions.first_of_topic.at(replica.topic) + static_cast<size_t>(replica.partition.value());
      partitions.traits[p].bytes = std::max(partitions.traits[p].bytes, replica.bytes);
      node.excess_partitions.push_back(p);
    }
  }
  for (size_t p = 0; p < partitions.traits.size(); ++p) {
    int64_t& bytes = partitions.traits[p].bytes;
    if (bytes > 0) continue;
    for (const BrokerId id : partitions.placements[p].replicas) {
      if (const auto disk = brokers.disks.find(id); disk != brokers.disks.end())
        bytes = std::max(bytes, disk->second.unlisted_bytes_max);
    }
  }
}

// Counts the running moves as if they were complete. A node that still awaits half a round gets no further replicas.
void include_running(const std::vector<Move>& running, const PlanLimits& limits, NodeSurvey& brokers,
                     PartitionSurvey& partitions) {
  std::map<BrokerId, size_t> arriving;
  std::map<BrokerId, int64_t> arriving_bytes;
  std::map<BrokerId, int64_t> leaving_bytes;
  for (const Move& move : running) {
    const size_t p = partitions.first_of_topic.at(move.target.topic) + static_cast<size_t>(move.target.partition.value());
    partitions.reassigning.erase(p);
    for (const BrokerId id : move.source) {
      if (std::ranges::count(move.target.replicas, id) == 0) leaving_bytes[id] += partitions.traits[p].bytes;
    }
    for (const BrokerId id : move.target.replicas) {
      if (std::ranges::count(move.source, id) > 0) continue;
      ++arriving[id];
      arriving_bytes[id] += partitions.traits[p].bytes;
    }
  }
  for (PlacementNode& node : brokers.nodes) {
    node.free_bytes -= arriving_bytes[node.id];
    node.excess_bytes -= std::min(node.excess_bytes, leaving_bytes[node.id]);
    if (arriving[node.id] <= limits.replicas_per_node / 2 && arriving_bytes[node.id] <= limits.bytes_per_node / 2) continue;
    node.is_eligible = false;
    brokers.obstacles.emplace(node.id, "is still copying replicas");
  }
}

}  // namespace

std::vector<BrokerId> target_replicas(const metadata::Partition& partition) {
  std::vector<BrokerId> replicas = partition.replicas;
  for (const BrokerId id : partition.removing_replicas) std::erase(replicas, id);
  return replicas;
}

const metadata::Partition* partition_of(const metadata::MetadataImage& image, const client::Placement& placement) {
  const metadata::Topic* const topic = image.topic(std::string_view(placement.topic));
  return topic == nullptr ? nullptr : topic->partition(placement.partition);
}

NodeSurvey survey_nodes(const metadata::ConfigContext& config, const std::set<BrokerId>& lost) {
  const metadata::MetadataImage& image = config.image;
  const int64_t threshold_percent = effective_broker_number(config, "weir.balance.disk.percent");
  std::set<BrokerId> uncordoned;
  for (const metadata::PlacementBroker& broker : placement_brokers(image)) uncordoned.insert(broker.id);
  NodeSurvey survey;
  for (const auto& [id, broker] : image.brokers) {
    const bool is_down = broker->fenced || broker->in_controlled_shutdown;
    const bool is_removing = cluster_config(image).contains(fmt::format("{}{}", kRemovingPrefix, id));
    std::string obstacle = is_down ? "is down" : is_removing ? "is being removed" : uncordoned.contains(id) ? "" : "is cordoned";
    PlacementNode node{
        .id = id, .rack = broker->rack.value_or(""), .is_eligible = obstacle.empty(), .is_lost = lost.contains(id)};
    if (!is_down) {
      const std::string* const stored = image.config({metadata::ConfigResourceType::kBroker, fmt::to_string(id)}).find(kDiskKey);
      std::optional<DiskReport> disk = stored == nullptr ? std::nullopt : DiskReport::decode(*stored);
      std::string of_disk = apply_disk_limits(disk, threshold_percent, node);
      if (obstacle.empty()) obstacle = std::move(of_disk);
      if (disk) survey.disks[id] = std::move(*disk);
    }
    if (!obstacle.empty()) survey.obstacles[id] = std::move(obstacle);
    survey.nodes.push_back(std::move(node));
  }
  return survey;
}

RoundPlan plan_round(const metadata::ConfigContext& config, NodeSurvey survey, const std::vector<Move>& running) {
  PartitionSurvey partitions;
  for (const auto& [name, topic] : config.image.topics_by_name) survey_topic(config, *topic, partitions);
  estimate_sizes(config.image, survey, partitions);
  const int64_t rate = std::min(effective_broker_number(config, "weir.balance.throttle.bytes"), INT64_MAX / kRoundCopySeconds);
  const PlanLimits limits{kRoundChangesMax, kRoundReplicasPerNodeMax, rate * kRoundCopySeconds};
  include_running(running, limits, survey, partitions);
  if (!partitions.reassigning.empty()) {
    for (PartitionTraits& traits : partitions.traits) traits.mobility = std::min(traits.mobility, Mobility::kRepairOnly);
  }
  const size_t replica_count = wanted_replicas(config, survey);
  for (const BrokerId id : partitions.unregistered)
    survey.nodes.push_back({.id = id, .rack = {}, .is_eligible = false, .is_lost = true});
  std::ranges::sort(survey.nodes, {}, &PlacementNode::id);

  PlacementPlan plan = plan_balance(survey.nodes, partitions.placements, replica_count, std::move(partitions.traits), limits);
  RoundPlan round;
  for (size_t i = 0; i < plan.reassignments.size(); ++i) {
    const client::Placement& target = plan.reassignments[i];
    // The controller would reject it.
    if (std::ranges::any_of(target.replicas, [&](BrokerId id) { return partitions.unregistered.contains(id); })) continue;
    round.moves.push_back({target, partition_of(config.image, target)->replicas, plan.reasons[i]});
  }
  for (const auto& [what, count] : partitions.obstacles)
    round.obstacles.push_back(fmt::format("{} partition{} {}", count, count == 1 ? "" : "s", what));
  for (const auto& [id, what] : survey.obstacles) round.obstacles.push_back(fmt::format("node {} {}", id, what));
  return round;
}

}  // namespace weir::balance
