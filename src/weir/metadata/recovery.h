// Computes the metadata of a cluster that continues without its lost nodes, from the image of one survivor.
//
// Invariants:
// - The new image does not name a lost node, and every partition has exactly one in-sync replica.
// - Leader epochs and producer IDs continue far beyond the survivor's, because the lost nodes may have used later ones.
#pragma once

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "weir/base/error.h"
#include "weir/metadata/image.h"

namespace weir::metadata {

inline constexpr int32_t kRecoveryPartitionEpochGap = 100'000;
inline constexpr int64_t kRecoveryProducerIdGap = 1'000'000'000;

// A lower bound of the producer IDs allocated since the last recovery; 0 if there was none. A recovery advances the next ID past
// a multiple of the gap. Allocation alone can do so too, which only makes transactional producers change their ID once.
inline ProducerId first_producer_id_since_recovery(const MetadataImage& image) {
  return ProducerId(image.next_producer_id.value() / kRecoveryProducerIdGap * kRecoveryProducerIdGap);
}

struct RecoveryInput {
  BrokerId survivor;
  std::set<BrokerId> lost;
  std::set<std::pair<std::string, PartitionIndex>> local_logs;  // the partitions on the survivor's disks
};

struct RecoveredMetadata {
  MetadataImage image;  // all brokers are fenced; each leads its partitions once it has registered again
  // Partitions are named like "orders-0", and sorted by topic and index.
  size_t in_sync = 0;
  std::vector<std::string> out_of_sync;  // continue from a replica that may lack acknowledged records
  std::vector<std::string> empty;        // no replica remains
};

// Errors: kInvalidRequest (no broker remains for the partitions, or an epoch would overflow).
Result<RecoveredMetadata> recover_metadata(const MetadataImage& image, const RecoveryInput& input);

}  // namespace weir::metadata
