// The names that only a cluster knows, for the completion of shells.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace weir::command {

struct ClusterArgs;

enum class ClusterNames : uint8_t { kTopics, kBrokers, kGroups, kTransactionalIds, kTopicOptions, kBrokerOptions };
// Asks the cluster, and gives up after half a second: nobody waits longer for a TAB. Empty when it does not answer.
std::vector<std::string> fetch_cluster_names(const ClusterArgs& where, ClusterNames kind, const std::string& resource);

}  // namespace weir::command
