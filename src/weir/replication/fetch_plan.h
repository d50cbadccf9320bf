// The follower side of the replication protocol: computes the next request, and the log changes that a response requires.
//
//   begin() -> next() -> leader -> handle_response() -> truncate or append; advance log start and high watermark -> next() ...
//
// Owner: FollowerState. The class does no I/O. The caller passes in the log's offsets and applies each LogChange completely
// before the next call.
//
// Shard: the shard that owns the partition.
//
// Format: Fetch (KIP-101, DivergingEpoch of KIP-595); ListOffsets only after OFFSET_OUT_OF_RANGE and while paused.
//
// Invariants:
// - Below the local high watermark, the log is identical to the leader's.
// - If a response reports a divergence, only its truncation offset is used.
// - The fetch position is derived from the log alone, so a lost or empty response cannot change it.
#pragma once

#include <optional>
#include <vector>

#include "weir/base/error.h"
#include "weir/base/time.h"
#include "weir/storage/log.h"

namespace weir::replication {

// A snapshot of the offsets of the local log.
struct FollowerLog {
  Offset start;
  Offset end;
  Offset durable_end;
  Offset high_watermark;
  LeaderEpoch latest_epoch;  // the result of Log::latest_epoch()
  // The replica is outside the ISR and its disk is full. It sends no Fetch, because the leader would then wait for it and add it
  // to the ISR. It only follows the leader's log start offset, which can free space.
  bool is_paused = false;
};

enum class RequestKind : uint8_t {
  kRecords,      // Fetch
  kOffsetRange,  // ListOffsets, for the leader's log start and end offsets
};

struct FetchPosition {
  RequestKind kind = RequestKind::kRecords;
  LeaderEpoch leader_epoch;  // sent as current_leader_epoch
  Offset offset;             // the local log end offset
  LeaderEpoch last_fetched_epoch = kNoLeaderEpoch;
  friend bool operator==(const FetchPosition&, const FetchPosition&) = default;
};

// The offsets and epoch of one batch of a response.
struct FetchedBatch {
  Offset base_offset;
  Offset next_offset;
  LeaderEpoch leader_epoch;
};

// The leader's latest epoch that is not above the requested one.
struct Divergence {
  storage::EpochEnd leader;  // the DivergingEpoch field of the response
  storage::EpochEnd local;   // Log::end_offset_for_epoch(leader.leader_epoch) of this replica
};

struct FetchOutcome {
  ErrorCode error = ErrorCode::kNone;  // the partition's error, or why no response arrived
  std::optional<Divergence> diverging;
  std::vector<FetchedBatch> batches;
  Offset log_start = kNoOffset;
  Offset log_end = kNoOffset;  // set only for kOffsetRange
  Offset high_watermark = kNoOffset;
};

// The changes to apply to the log, in this order.
struct LogChange {
  std::optional<Offset> truncate_to;  // argument of Log::truncate_to(); also caps the high watermark at the new end
  std::optional<Offset> restart_at;   // argument of Log::truncate_fully_and_start_at()
  size_t append = 0;                  // the number of batches to append, from the start of the response
  std::optional<Offset> log_start;    // the new log start offset
  std::optional<Offset> high_watermark;
  bool is_accepted = false;  // the change comes from a successful Fetch response that continues the local log
};

class FetchPlan {
 public:
  static constexpr Duration kInitialBackoff = 50ms;
  static constexpr Duration kMaxBackoff = 1s;
  static constexpr Duration kPausedPollInterval = 2s;

  explicit FetchPlan(LeaderEpoch leader_epoch) : leader_epoch_(leader_epoch) {}

  // Call before the first request. A log without leader epochs cannot be compared with the leader's log, so it is truncated to
  // its high watermark.
  LogChange begin(const FollowerLog& log) const;

  // Returns the position to fetch next, or nullopt before ready_at(). If `synced_only` is true (see requires_sync()), also
  // returns nullopt until the whole log is fsynced, because the fetch offset acknowledges the records below it.
  std::optional<FetchPosition> next(const FollowerLog& log, bool synced_only, MonoTime now) const;
  MonoTime ready_at() const { return ready_at_; }

  // Returns the log changes that `response` requires. Ignores the response if `requested` is no longer the current position.
  LogChange handle_response(const FetchPosition& requested, const FetchOutcome& response, const FollowerLog& log, MonoTime now);

 private:
  FetchPosition position(const FollowerLog& log) const;
  void back_off(MonoTime now);
  LogChange handle_offset_range(const FetchOutcome& response, const FollowerLog& log, MonoTime now);
  LogChange follow_log_start(const FetchOutcome& response, const FollowerLog& log, MonoTime now);
  LogChange handle_records(const FetchOutcome& response, const FollowerLog& log, MonoTime now);

  LeaderEpoch leader_epoch_;
  RequestKind kind_ = RequestKind::kRecords;
  Duration delay_{0};
  MonoTime ready_at_;
};

}  // namespace weir::replication
