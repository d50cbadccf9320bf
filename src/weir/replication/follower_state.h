// The state of a partition while this broker is a follower: determines the next fetch position and the log changes that each
// response requires.
//
// Owner: Partition, which creates a new instance for each leader epoch. That can happen during any co_await, so this class only
// reads the log, and Partition applies the changes.
//
// Shard: the shard that owns the partition.
//
// Invariants:
// - Nothing is fetched before the change from begin() has been applied.
// - A fetch offset covers only written records, and only durable records while the log is flushed on each acknowledgment.
#pragma once

#include <optional>

#include "weir/base/bytes.h"
#include "weir/protocol/records.h"
#include "weir/replication/fetch_plan.h"
#include "weir/runtime/executor.h"
#include "weir/storage/log.h"

namespace weir::replication {

// One partition of the leader's Fetch or ListOffsets response.
struct LeaderResponse {
  ErrorCode error = ErrorCode::kNone;  // the partition's error, or why no response arrived
  std::optional<storage::EpochEnd> diverging;
  protocol::Records records;
  Offset log_start = kNoOffset;
  Offset log_end = kNoOffset;
  Offset high_watermark = kNoOffset;
  Offset flush_offset{0};  // see Partition::flush_offset()
  storage::Checksums checksums = storage::Checksums::kUnverified;
};

struct LogUpdate {
  LogChange change;
  SharedBytes records;  // the first `change.append` batches of the response
  storage::Checksums checksums = storage::Checksums::kUnverified;
};

class FollowerState {
 public:
  // The references must outlive this object.
  FollowerState(const runtime::Executor& executor, const storage::Log& log, LeaderEpoch epoch)
      : executor_(executor), log_(log), epoch_(epoch), plan_(epoch) {}

  // Returns the change to apply before the first fetch. Call mark_initialized() afterwards.
  LogChange begin(Offset high_watermark) const;
  void mark_initialized() { is_initialized_ = true; }
  bool is_initialized() const { return is_initialized_; }

  // A follower that is not required stops fetching while its disk is full; see FollowerLog::is_paused.
  void set_required(bool is_required) { is_required_ = is_required; }

  // Returns nullopt while the follower backs off until ready_at(), or waits for its log to be written or fsynced.
  std::optional<FetchPosition> next_fetch(Offset high_watermark) const;
  MonoTime ready_at() const { return plan_.ready_at(); }
  // Returns the log update that `response` requires. The update is empty if `requested` is out of date.
  LogUpdate handle_response(const FetchPosition& requested, const LeaderResponse& response, Offset high_watermark);
  // Backs off because the update for `requested` could not be applied.
  void on_update_failed(const FetchPosition& requested, ErrorCode error, Offset high_watermark);

 private:
  FollowerLog view(Offset high_watermark) const;

  const runtime::Executor& executor_;
  const storage::Log& log_;
  LeaderEpoch epoch_;
  FetchPlan plan_;
  bool is_initialized_ = false;
  bool is_required_ = true;
};

}  // namespace weir::replication
