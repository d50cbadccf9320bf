#include "weir/replication/fetch_plan.h"

#include <algorithm>

#include "weir/base/assert.h"

namespace weir::replication {
namespace {

// Up to the smaller of the two ends of that epoch the logs are the same. Where this log does not have the epoch, the next
// question leads further back.
Offset shared_end(const Divergence& divergence) {
  const auto& [leader, here] = divergence;
  return here.end_offset == kNoOffset ? leader.end_offset : std::min(leader.end_offset, here.end_offset);
}

}  // namespace

LogChange FetchPlan::begin(const FollowerLog& log) const {
  LogChange change;
  if (log.latest_epoch == kNoLeaderEpoch && log.end > log.high_watermark) change.truncate_to = log.high_watermark;
  return change;
}

FetchPosition FetchPlan::position(const FollowerLog& log) const { return {kind_, leader_epoch_, log.end, log.latest_epoch}; }

std::optional<FetchPosition> FetchPlan::next(const FollowerLog& log, bool synced_only, MonoTime now) const {
  WEIR_ASSERT(log.latest_epoch <= leader_epoch_, log.latest_epoch, leader_epoch_);
  if (now < ready_at_ || (synced_only && log.durable_end < log.end)) return std::nullopt;
  return position(log);
}

void FetchPlan::back_off(MonoTime now) {
  delay_ = std::clamp(delay_ * 2, kInitialBackoff, kMaxBackoff);
  ready_at_ = now + delay_;
}

LogChange FetchPlan::accept(const FetchPosition& requested, const FetchOutcome& response, const FollowerLog& log, MonoTime now) {
  if (requested != position(log)) return {};
  if (response.error == ErrorCode::kOffsetOutOfRange && kind_ == RequestKind::kRecords) {
    kind_ = RequestKind::kRange;
    return {};
  }
  if (response.error != ErrorCode::kNone) {
    back_off(now);
    return {};
  }
  if (kind_ == RequestKind::kRange) return accept_range(response, log, now);
  if (response.diverging) {
    // To be done even where no record goes: an epoch that began here without one has to be forgotten.
    return {.truncate_to = std::min(shared_end(*response.diverging), log.end)};
  }
  return accept_records(response, log, now);
}

// The leader could not answer from our end: its log was trimmed beyond it, or is shorter than ours.
LogChange FetchPlan::accept_range(const FetchOutcome& response, const FollowerLog& log, MonoTime now) {
  kind_ = RequestKind::kRecords;
  if (response.log_start > log.end) return {.restart_at = response.log_start, .high_watermark = response.log_start};
  if (response.log_end < log.end) return {.truncate_to = response.log_end};
  back_off(now);  // in range by now
  return {};
}

LogChange FetchPlan::accept_records(const FetchOutcome& response, const FollowerLog& log, MonoTime now) {
  LogChange change;
  Offset end = log.end;
  for (const FetchedBatch& batch : response.batches) {
    // A leader that has just lost its place may read what its successor wrote. The next leader epoch asks for it again.
    if (batch.leader_epoch > leader_epoch_ || batch.next_offset <= batch.base_offset) break;
    if (batch.base_offset < end) {
      // A log start within a batch: the batch is kept whole, as the leader has it.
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
  // The leader's may lie further back than ours just after an election. What was committed stays committed.
  const Offset high_watermark = std::max({log.high_watermark, start, std::min(response.high_watermark, end)});
  if (high_watermark > log.high_watermark || change.restart_at) change.high_watermark = high_watermark;
  return change;
}

}  // namespace weir::replication
