// Which partitions of an ended transaction still need its marker, whom to ask, and what an answer means. Pure.
#pragma once

#include <map>
#include <vector>

#include "weir/base/error.h"
#include "weir/coordinator/txn/state.h"
#include "weir/metadata/image.h"

namespace weir::coordinator::txn {

// Whom to ask for the markers that are missing, as the cluster is now.
struct MarkerRound {
  std::map<BrokerId, std::vector<TopicPartition>> by_leader;
  std::vector<TopicPartition> gone;  // no partition of the cluster: nobody needs a marker there
  // What is in neither has no leader now: later.
};
MarkerRound next_round(const std::set<TopicPartition>& missing, const metadata::MetadataImage& image);

enum class MarkerOutcome : uint8_t {
  kWritten,  // or not needed
  kRetry,    // ask again, whoever leads then
  kFenced,   // somebody newer has ended what the producer had there
};
MarkerOutcome outcome_of(ErrorCode code);

}  // namespace weir::coordinator::txn
