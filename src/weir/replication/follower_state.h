// A partition's side of following another broker: what its fetcher asks for it, and what became of the last answer.
//
// Owner    Partition; made anew with every leader epoch.
// Shard    the partition's.
#pragma once

#include "weir/protocol/records.h"
#include "weir/replication/fetch_plan.h"

namespace weir::replication {

// What the leader said of one partition, in Fetch or, to a question for the range, in ListOffsets.
struct LeaderResponse {
  ErrorCode error = ErrorCode::kNone;  // also why there was no answer
  std::optional<storage::EpochEnd> diverging;
  protocol::Records records;
  Offset log_start = kNoOffset;
  Offset log_end = kNoOffset;
  Offset high_watermark = kNoOffset;
};

struct FollowerState {
  explicit FollowerState(LeaderEpoch epoch) : plan(epoch) {}
  FetchPlan plan;
  bool has_begun = false;
};

}  // namespace weir::replication
