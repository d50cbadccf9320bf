// Which brokers and directories may get new replicas, and how many replicas a topic gets by default. replica_placer.h spreads them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "weir/base/error.h"
#include "weir/base/ids.h"
#include "weir/metadata/controller/decision.h"
#include "weir/metadata/image.h"
#include "weir/runtime/random.h"

namespace weir::metadata {

struct PlacementBroker {
  BrokerId id;
  std::optional<std::string> rack;
  bool fenced = false;
};

// Every registered broker that may hold new replicas: not those whose directories are all cordoned. One that is
// shutting down counts as fenced.
std::vector<PlacementBroker> placement_brokers(const MetadataImage& image);
// The same without the brokers whose disks are full, as far as `replication_factor` unfenced brokers remain.
std::vector<PlacementBroker> placement_brokers(const ControllerContext& context, int64_t replication_factor);

// Replicas of `count` partitions, preferred leader first. `existing` is the topic that they are added to, if any.
// Errors: kInvalidReplicationFactor (not so many brokers, or all fenced).
Result<std::vector<std::vector<BrokerId>>> place_replicas(const std::vector<PlacementBroker>& brokers, int32_t count,
                                                          int16_t replication_factor, runtime::Random& random,
 const Topic* existing = nullptr);

// Three, or the number of placement_brokers() if that is smaller. Brokers that are down count.
int16_t automatic_replication_factor(const MetadataImage& image);

// default.replication.factor if it is set, otherwise automatic_replication_factor().
int64_t default_replication_factor(const ControllerContext& context);

// The directory a new replica is recorded with: the broker's only one, else kDirectoryUnassigned (it chooses and tells).
Uuid default_directory(const MetadataImage& image, BrokerId broker);

// Whether a replica recorded in `directory` is there: always while nobody knows where it lies.
bool has_directory(const Broker& broker, Uuid directory);

}  // namespace weir::metadata
