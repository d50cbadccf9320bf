// Derives the input of the planner from the metadata image, and plans one round of automatic balancing. Performs no I/O.
#pragma once

#include <map>
#include <set>

#include "weir/balance/state.h"
#include "weir/metadata/topic_config.h"

namespace weir::balance {

struct NodeSurvey {
  std::vector<PlacementNode> nodes;  // all registered brokers, sorted by ID
  std::map<BrokerId, DiskReport> disks;
  std::map<BrokerId, std::string> obstacles;  // why a node gets no replicas, such as "is cordoned"
};

// `lost` are the brokers that have been down for weir.balance.down.ms.
NodeSurvey survey_nodes(const metadata::ConfigContext& config, const std::set<BrokerId>& lost);

struct RoundPlan {
  std::vector<Move> moves;
  std::vector<std::string> obstacles;  // what may keep the cluster from being balanced
};

// `running` are the moves of earlier rounds that are still in progress.
RoundPlan plan_round(const metadata::ConfigContext& config, NodeSurvey survey, const std::vector<Move>& running);

// The replicas of a partition after its reassignment, if it has one.
std::vector<BrokerId> target_replicas(const metadata::Partition& partition);

// Returns nullptr if the partition does not exist.
const metadata::Partition* partition_of(const metadata::MetadataImage& image, const client::Placement& placement);

inline const metadata::ConfigMap& cluster_config(const metadata::MetadataImage& image) {
  return image.config({metadata::ConfigResourceType::kBroker, ""});
}

}  // namespace weir::balance
