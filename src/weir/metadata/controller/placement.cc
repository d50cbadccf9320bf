#include "weir/metadata/controller/placement.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/metadata/controller/replica_placer.h"

namespace weir::metadata {

std::vector<PlacementBroker> placement_brokers(const MetadataImage& image) {
  std::vector<PlacementBroker> brokers;
  for (const auto& [id, broker] : image.brokers) {
    const auto& cordoned = broker->cordoned_log_dirs;
    const bool no_room = cordoned && !cordoned->empty() && !broker->log_dirs.empty() &&
                         std::ranges::all_of(broker->log_dirs, [&](const Uuid& dir) {
                           return std::ranges::find(*cordoned, dir) != cordoned->end();
                         });
    if (!no_room) brokers.push_back({id, broker->rack, broker->fenced || broker->in_controlled_shutdown});
  }
  return brokers;
}

std::vector<PlacementBroker> placement_brokers(const ControllerContext& context, int64_t replication_factor) {
  std::vector<PlacementBroker> brokers = placement_brokers(context.image);
  if (context.full == nullptr) return brokers;
  int64_t spare = std::ranges::count(brokers, false, &PlacementBroker::fenced) - replication_factor;
  std::vector<PlacementBroker> kept;
  for (PlacementBroker& broker : brokers) {
    if (spare > 0 && !broker.fenced && context.full->is_full(*context.image.broker(broker.id))) {
      --spare;
    } else {
      kept.push_back(std::move(broker));
    }
  }
  return kept;
}

Result<std::vector<std::vector<BrokerId>>> place_replicas(const std::vector<PlacementBroker>& brokers, int32_t count,
                                                          int16_t replication_factor, runtime::Random& random,
 const Topic* existing) {
  WEIR_ASSERT(count >= 0 && replication_factor > 0, count, replication_factor);
  if (brokers.size() < static_cast<size_t>(replication_factor)) {
    return fail(ErrorCode::kInvalidReplicationFactor,
                fmt::format("replication factor {} cannot be reached: only {} {} registered with an uncordoned log directory", replication_factor,
                            brokers.size(), brokers.size() == 1 ? "broker is" : "brokers are"));
  }
  if (std::ranges::all_of(brokers, &PlacementBroker::fenced)) {
    return fail(ErrorCode::kInvalidReplicationFactor, "all brokers are fenced");
  }
  return spread_replicas(brokers, existing, static_cast<size_t>(count), static_cast<size_t>(replication_factor), random);
}

int16_t automatic_replication_factor(const MetadataImage& image) {
  constexpr size_t kReplicas = 3;
  return static_cast<int16_t>(std::clamp<size_t>(placement_brokers(image).size(), 1, kReplicas));
}

int64_t default_replication_factor(const ControllerContext& context) {
  if (const auto set = broker_number_set(context.configs(), "default.replication.factor")) return *set;
  return automatic_replication_factor(context.image);
}

Uuid default_directory(const MetadataImage& image, BrokerId broker) {
  const Broker* found = image.broker(broker);
  return found != nullptr && found->log_dirs.size() == 1 ? found->log_dirs.front() : kDirectoryUnassigned;
}

bool has_directory(const Broker& broker, Uuid directory) {
  if (directory == kDirectoryLost) return false;
  if (directory == kDirectoryMigrating || directory == kDirectoryUnassigned || broker.log_dirs.empty()) return true;
  return std::ranges::find(broker.log_dirs, directory) != broker.log_dirs.end();
}

}  // namespace weir::metadata
