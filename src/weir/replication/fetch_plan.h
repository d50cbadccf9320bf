// How a follower makes its log equal to its leader's: what it asks next, and what an answer means for its log.
//
//   begin() -> next() -> the leader -> accept() -> truncate, or append; move log start and high watermark -> next() ...
//
// Owner    the follower's side of a partition; made anew with every leader epoch. Pure: it sees the log as it is given and says
//          what to do with it; who drives it does that in full before the next call.
// Shard    the partition's.
// Format   Fetch (KIP-101, KIP-595's DivergingEpoch); ListOffsets only after OFFSET_OUT_OF_RANGE.
// Holds    - what is below the high watermark here is the leader's, record for record
//          - nothing of an answer that tells of a divergence is used but where to cut
//          - what to ask comes from the log alone: nothing that a lost or empty answer could make it forget
#pragma once

#include <optional>
#include <vector>

#include "weir/base/error.h"
#include "weir/base/time.h"
#include "weir/storage/log.h"

namespace weir::replication {

// This replica's log at one moment.
struct FollowerLog {
  Offset start;
  Offset end;
  Offset durable_end;
  Offset high_watermark;
  LeaderEpoch latest_epoch;  // Log::latest_epoch()
};

enum class RequestKind : uint8_t {
  kRecords,  // Fetch
  kRange,    // ListOffsets: where the leader's log starts and ends
};

struct FetchPosition {
  RequestKind kind = RequestKind::kRecords;
  LeaderEpoch leader_epoch;  // current_leader_epoch
  Offset offset;             // the end of this log
  LeaderEpoch last_fetched_epoch = kNoLeaderEpoch;
  friend bool operator==(const FetchPosition&, const FetchPosition&) = default;
};

// A batch of an answer whose CRC is right.
struct FetchedBatch {
  Offset base_offset;
  Offset next_offset;
  LeaderEpoch leader_epoch;
};

// The newest epoch of the leader's that is not above the one asked with.
struct Divergence {
  storage::EpochEnd leader;  // the answer's DivergingEpoch
  storage::EpochEnd here;    // Log::end_offset_for_epoch(leader.leader_epoch) of this replica
};

struct FetchOutcome {
  ErrorCode error = ErrorCode::kNone;  // also why there was no answer
  std::optional<Divergence> diverging;
  std::vector<FetchedBatch> batches;
  Offset log_start = kNoOffset;
  Offset log_end = kNoOffset;  // only of kRange
  Offset high_watermark = kNoOffset;
};

// What to do with the log, in this order. Empty: nothing.
struct LogChange {
  std::optional<Offset> truncate_to;  // Log::truncate_to(), and the high watermark goes no further than the new end
  std::optional<Offset> restart_at;   // Log::truncate_fully_and_start_at()
  size_t append = 0;                  // so many batches of the answer, from the first
  std::optional<Offset> log_start;    // moves up to here
  std::optional<Offset> high_watermark;
};

class FetchPlan {
 public:
  static constexpr Duration kInitialBackoff = 50ms;
  static constexpr Duration kMaxBackoff = 1s;

  explicit FetchPlan(LeaderEpoch leader_epoch) : leader_epoch_(leader_epoch) {}

  // Before the first question. A log that knows no epochs cannot be compared: it keeps what is committed.
  LogChange begin(const FollowerLog& log) const;

  // nullopt: not before ready_at(), or, with `synced_only` (see counts_synced_end), not before all of the log is synced. The
  // offset of a question tells the leader what this replica has.
  std::optional<FetchPosition> next(const FollowerLog& log, bool synced_only, MonoTime now) const;
  MonoTime ready_at() const { return ready_at_; }

  // An answer to a question that is no longer what would be asked changes nothing.
  LogChange accept(const FetchPosition& requested, const FetchOutcome& response, const FollowerLog& log, MonoTime now);

 private:
  FetchPosition position(const FollowerLog& log) const;
  void back_off(MonoTime now);
  LogChange accept_range(const FetchOutcome& response, const FollowerLog& log, MonoTime now);
  LogChange accept_records(const FetchOutcome& response, const FollowerLog& log, MonoTime now);

  LeaderEpoch leader_epoch_;
  RequestKind kind_ = RequestKind::kRecords;
  Duration delay_{0};
  MonoTime ready_at_;
};

}  // namespace weir::replication
