// Which copy of a partition a consumer had better read: one in its own rack, where the leader stands in another (KIP-392).
#pragma once

#include <string_view>

#include "weir/metadata/image.h"

namespace weir::server {

// As Kafka's RackAwareReplicaSelector: in sync, alive, reached by `listener`. kNoBroker: the leader.
BrokerId preferred_read_replica(const metadata::MetadataImage& image, const metadata::Partition& partition, std::string_view rack,
                                std::string_view listener);

}  // namespace weir::server
