// Verifies the checksums in a Fetch response, so that the shard that has received it can do so instead of the control shard.
//
// Shard: any.
#pragma once

#include <cstdint>

#include "weir/base/bytes.h"

namespace weir::replication {

// Whether `body` is a well-formed Fetch response in which every complete batch has a valid CRC. A partition's last batch may be
// truncated, because Apache Kafka ends its responses at the size limit.
bool fetched_checksums_match(const SharedBytes& body, int16_t version);

}  // namespace weir::replication
