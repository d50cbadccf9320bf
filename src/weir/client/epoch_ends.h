// Asks partition leaders where leader epochs end (OffsetForLeaderEpoch, KIP-320).
#pragma once

#include <map>

#include "weir/client/cluster.h"

namespace weir::client {

// The newest epoch of the log that is not above the requested one, and the offset after its records.
struct EpochEndOffset {
  LeaderEpoch epoch = kNoLeaderEpoch;
  Offset end = kNoOffset;  // kNoOffset if the log does not know the requested epoch
};

// Makes one attempt with the leaders of `topic`, which has all partitions of `epochs`.
Task<Result<std::map<PartitionIndex, EpochEndOffset>>> find_epoch_ends(Cluster* cluster, TopicPtr topic,
                                                                       std::map<PartitionIndex, LeaderEpoch> epochs,
                                                                       Patience patience);

}  // namespace weir::client
