// Selects a replica in the consumer's rack when the leader is in another rack (KIP-392).
#pragma once

#include <string_view>

#include "weir/metadata/image.h"

namespace weir::server {

// Like Kafka's RackAwareReplicaSelector, returns an unfenced in-sync replica that has `listener`. kNoBroker means the leader.
BrokerId preferred_read_replica(const metadata::MetadataImage& image, const metadata::Partition& partition, std::string_view rack,
                                std::string_view listener);

}  // namespace weir::server
