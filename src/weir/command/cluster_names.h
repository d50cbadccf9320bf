// Fetches names from a cluster for shell completion.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace weir::command {

struct ClusterArgs;

enum class ClusterNames : uint8_t { kTopics, kBrokers, kGroups, kTransactionalIds, kTopicOptions, kBrokerOptions };
// Returns an empty list on any error, or after 500 ms, because the user is waiting at a prompt.
std::vector<std::string> fetch_cluster_names(const ClusterArgs& cluster_args, ClusterNames kind, const std::string& resource);

}  // namespace weir::command
