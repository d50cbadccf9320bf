// Chooses the brokers for new partitions of one topic.
//
// Leaders go to the unfenced brokers that lead the fewest partitions of the topic. Each follower then goes, in this order of
// priority, to the rack that the partition uses least, to an unfenced broker, and to the broker with the fewest replicas of the
// topic. Ties are broken at random.
//
// Shard: any; the result depends only on the arguments.
#pragma once

#include <cstddef>
#include <vector>

#include "weir/base/ids.h"
#include "weir/metadata/controller/placement.h"

namespace weir::metadata {

// Returns the replicas of `count` partitions: the preferred leader first, fenced brokers last. `brokers` must have at least
// `replicas` entries, one of them unfenced. The partitions of `existing`, which may be null, count toward the balance.
std::vector<std::vector<BrokerId>> spread_replicas(const std::vector<PlacementBroker>& brokers, const Topic* existing,
                                                   size_t count, size_t replicas, runtime::Random& random);

// Returns `current`, the replicas of a partition of `topic`, with followers appended up to `replicas`. `brokers` must include
// `current`, and have at least `replicas` entries.
std::vector<BrokerId> extend_replicas(const std::vector<PlacementBroker>& brokers, const Topic& topic,
                                      std::vector<BrokerId> current, size_t replicas, runtime::Random& random);

}  // namespace weir::metadata
