#include "weir/replication/fetch_plan.h"

#include <algorithm>

#include "weir/base/assert.h"
#include "weir/base/backoff.h"

namespace weir::replication {
namespace {

// The logs match up to the smaller of their two ends of that epoch. If the local log lacks the epoch, the next fetch goes further
// back.
Offset shared_end(const Divergence& divergence) {
  const auto& [leader, local] = divergence;
  return local.end_offset == kNoOffset ? leader.end_offset : std::min(leader.end_offset, local.end_offset);
}

}  // namespace

LogChange FetchPlan::begin(const FollowerLog& log) const {
  LogChange change;
  if (log.latest_epoch == kNoLeaderEpoch && log.end > log.high_watermark) change.truncate_to = log.high_watermark;
  return change;
}

FetchPosition FetchPlan::position(const FollowerLog& log) const {
  return {log.is_paused ? RequestKind::kOffsetRange : kind_, leader_epoch_, log.end, log.latest_epoch};
}

std::optional<FetchPosition> FetchPlan::next(const FollowerLog& log, bool synced_only, MonoTime now) const {
  WEIR_ASSERT(log.latest_epoch <= leader_epoch_, log.latest_epoch, leader_epoch_);
  if (now < ready_at_ || (synced_only && log.durable_end < log.end)) return std::nullopt;
  return position(log);
}

void FetchPlan::back_off(MonoTime now) {
  delay_ = Backoff{kInitialBackoff, kMaxBackoff}.next(delay_);
  ready_at_ = now + delay_;
}

LogChange FetchPlan::handle_response(const FetchPosition& requested, const FetchOutcome& response, const FollowerLog& log,
                                     MonoTime now) {
  if (requested != position(log)) return {};
  if (response.error == ErrorCode::kOffsetOutOfRange && requested.kind == RequestKind::kRecords) {
    kind_ = RequestKind::kOffsetRange;
    return {};
  }
  if (response.error != ErrorCode::kNone) {
    back_off(now);
    return {};
  }
  if (log.is_paused) return follow_log_start(response, log, now);
  if (kind_ == RequestKind::kOffsetRange) return handle_offset_range(response, log, now);
  if (response.diverging) {
    // Truncate even if no record is removed, to drop a local epoch that has no records.
    return {.truncate_to = std::min(shared_end(*response.diverging), log.end)};
  }
  return handle_records(response, log, now);
}

// The fetch offset was out of range: the leader's log starts after the local log ends, or ends before it.
LogChange FetchPlan::handle_offset_range(const FetchOutcome& response, const FollowerLog& log, MonoTime now) {
  kind_ = RequestKind::kRecords;
  if (response.log_start > log.end) return {.restart_at = response.log_start, .high_watermark = response.log_start};
  if (response.log_end < log.end) return {.truncate_to = response.log_end};
  back_off(now);  // the offset is in range by now
  return {};
}

LogChange FetchPlan::follow_log_start(const FetchOutcome& response, const FollowerLog& log, MonoTime now) {
  ready_at_ = now + kPausedPollInterval;
  if (response.log_start > log.end) return {.restart_at = response.log_start, .high_watermark = response.log_start};
  // Records above the high watermark have not been compared with the leader's log.
  const Offset start = std::min(response.log_start, log.high_watermark);
  return start > log.start ? LogChange{.log_start = start} : LogChange{};
}

LogChange FetchPlan::handle_records(const FetchOutcome& response, const FollowerLog& log, MonoTime now) {
  LogChange change{.is_accepted = true};
  Offset end = log.end;
  for (const FetchedBatch& batch : response.batches) {
    // A deposed leader can return records that its successor wrote. They are fetched again in the next leader epoch.
    if (batch.leader_epoch > leader_epoch_ || batch.next_offset <= batch.base_offset) break;
    if (batch.base_offset < end) {
      // The log start offset is inside this batch. Store the whole batch, as the leader does.
      if (log.start != log.end || change.append > 0 || batch.next_offset <= end) break;
      change.restart_at = batch.base_offset;
    }
    end = batch.next_offset;
    ++change.append;
  }
  if (change.append < response.batches.size()) {
    back_off(now);
  } else {
    delay_ = {};
  }
  const Offset start = std::max(log.start, std::min(response.log_start, end));
  if (start > log.start || change.restart_at) change.log_start = start;
  // Just after an election, the leader's high watermark can be below the local one. Committed records stay committed.
  const Offset high_watermark = std::max({log.high_watermark, start, std::min(response.high_watermark, end)});
  if (high_watermark > log.high_watermark || change.restart_at) change.high_watermark = high_watermark;
  return change;
}

}  // namespace weir::replication
