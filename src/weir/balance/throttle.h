// Computes the configuration changes that set and remove the replication throttle (KIP-73) of moves. Performs no I/O.
//
// Each change records how to undo it in the resource that it changes (decision 30):
// - A broker gets the option weir.saved.OPTION.RATE.PREVIOUS next to each rate. DescribeConfigs hides the values of unknown
//   options, so the name carries the information.
// - In a topic's lists of throttled replicas, the added entries stand between two entries for a partition that cannot exist.
//
// Invariants:
// - Removing a throttle restores the operator's values, and keeps those that the operator has changed since.
// - No changes are returned for a resource that is already in the wanted state.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "weir/client/admin.h"
#include "weir/client/admin_cluster.h"

namespace weir::balance {

inline constexpr std::string_view kRateOptions[] = {"leader.replication.throttled.rate", "follower.replication.throttled.rate"};

// Each owner marks its entries in a list differently, and keeps those of the other.
enum class ThrottleOwner : uint8_t { kCommand, kController };

// The throttled replicas of one topic, as "partition:broker".
struct ThrottledReplicas {
  std::vector<std::string> leaders;
  std::vector<std::string> followers;
};

struct ThrottleScope {
  std::set<BrokerId> brokers;
  std::map<std::string, ThrottledReplicas> topics;
};

// Returns `current` with each partition that is being reassigned at its target.
std::vector<client::Placement> target_placements(std::vector<client::Placement> current,
                                                 const std::vector<client::Reassignment>& running);

// Returns the sources and destinations of the `running` and `planned` reassignments. A planned one replaces a running one.
ThrottleScope throttle_scope(const std::vector<client::Placement>& current, const std::vector<client::Reassignment>& running,
                             const std::vector<client::Placement>& planned);

// Returns whether a broker's configuration has a rate that `--throttle` has set.
bool has_saved_rate(const std::vector<client::ConfigEntry>& config);

// Returns the changes that set a broker's rates, in bytes per second. A `rate` of 0 removes the throttle.
std::vector<client::ConfigChange> broker_throttle_changes(const std::vector<client::ConfigEntry>& config, uint64_t rate);

// Returns the changes that throttle `replicas` of a topic. Empty lists remove the throttle.
std::vector<client::ConfigChange> topic_throttle_changes(const std::vector<client::ConfigEntry>& config,
                                                         const ThrottledReplicas& replicas,
                                                         ThrottleOwner owner = ThrottleOwner::kCommand);

}  // namespace weir::balance
