#include "weir/coordinator/txn/markers.h"

namespace weir::coordinator::txn {

MarkerRound next_round(const std::set<TopicPartition>& missing, const metadata::MetadataImage& image) {
  MarkerRound round;
  for (const TopicPartition& one : missing) {
    const metadata::Topic* topic = image.topic(one.topic);
    const metadata::Partition* partition = topic == nullptr ? nullptr : topic->partition(one.partition);
    if (partition == nullptr) {
      round.deleted.push_back(one);
    } else if (image.is_alive(partition->leader)) {
      round.by_leader[partition->leader].push_back(one);
    }
  }
  return round;
}

MarkerOutcome outcome_of(ErrorCode code) {
  switch (code) {
    case ErrorCode::kPolicyViolation:  // a mirrored partition gets its markers from its source
    case ErrorCode::kNone: return MarkerOutcome::kWritten;
    case ErrorCode::kInvalidProducerEpoch:
    case ErrorCode::kTransactionCoordinatorFenced: return MarkerOutcome::kFenced;
    default: return MarkerOutcome::kRetry;
  }
}

}  // namespace weir::coordinator::txn
