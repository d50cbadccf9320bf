// Routes the missing markers of an ending transaction to partition leaders, and classifies their responses. No I/O.
#pragma once

#include <map>
#include <vector>

#include "weir/base/error.h"
#include "weir/coordinator/txn/state.h"
#include "weir/metadata/image.h"

namespace weir::coordinator::txn {

// The missing markers, grouped by the current leader.
struct MarkerRound {
  std::map<BrokerId, std::vector<TopicPartition>> by_leader;
  std::vector<TopicPartition> deleted;  // deleted partitions, which need no marker
  // Partitions in neither list have no leader and are retried later.
};
MarkerRound next_round(const std::set<TopicPartition>& missing, const metadata::MetadataImage& image);

enum class MarkerOutcome : uint8_t {
  kWritten,  // the marker was written or is not needed
  kRetry,    // retry with the current leader
  kFenced,   // a newer producer or coordinator has already ended the transaction in the partition
};
MarkerOutcome outcome_of(ErrorCode code);

}  // namespace weir::coordinator::txn
