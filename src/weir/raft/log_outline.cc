#include "weir/raft/log_outline.h"

#include <algorithm>

#include "weir/base/assert.h"

namespace weir::raft {

LogOutline::LogOutline(SnapshotId snapshot, VoterSet voters)
    : oldest_(snapshot), newest_(snapshot), end_(snapshot.end), synced_end_(snapshot.end) {
  voter_sets_.push_back({kNoOffset, std::move(voters)});
}

EpochEnd LogOutline::end_of_epoch(LeaderEpoch epoch) const {
  const auto later = std::find_if(epochs_.begin(), epochs_.end(), [&](const EpochStart& entry) { return entry.epoch > epoch; });
  if (later == epochs_.begin()) return {oldest_.epoch, oldest_.end};
  return {std::prev(later)->epoch, later == epochs_.end() ? end_ : later->start};
}

bool LogOutline::may_be_voter(const ReplicaKey& replica, Offset committed) const {
  for (size_t i = voter_sets_.size(); i-- > 0;) {
    if (voter_sets_[i].voters.contains(replica)) return true;
    if (voter_sets_[i].offset < committed) return false;
  }
  return false;
}

void LogOutline::append(const BatchOutline& batch) {
  WEIR_ASSERT(batch.base_offset == end_ && batch.end > end_, batch.base_offset, batch.end, end_);
  WEIR_ASSERT(batch.epoch >= last_epoch(), batch.epoch, last_epoch());
  if (epochs_.empty() || epochs_.back().epoch < batch.epoch) epochs_.push_back({batch.epoch, batch.base_offset});
  if (batch.voters) voter_sets_.push_back({batch.base_offset, *batch.voters});
  end_ = batch.end;
}

void LogOutline::mark_synced(Offset end) {
  WEIR_ASSERT(end <= end_, end, end_);
  synced_end_ = std::max(synced_end_, end);
}

void LogOutline::truncate(Offset end) {
  WEIR_ASSERT(end >= start() && end <= end_, end, start(), end_);
  // Needed even if no record is removed: an epoch may start at the log end without having a record.
  std::erase_if(epochs_, [&](const EpochStart& entry) { return entry.start >= end; });
  std::erase_if(voter_sets_, [&](const VoterSetEntry& named) { return named.offset >= end; });
  WEIR_ASSERT(!voter_sets_.empty());
  end_ = end;
  synced_end_ = std::min(synced_end_, end);
}

void LogOutline::set_snapshots(SnapshotId oldest, SnapshotId newest) {
  WEIR_ASSERT(oldest.end >= start() && oldest <= newest && newest.end <= end_, oldest.end, newest.end, end_);
  oldest_ = oldest;
  newest_ = newest;
  // Drop the epochs that end before the new start, and clip the one that spans it.
  while (epochs_.size() > 1 && epochs_[1].start <= oldest.end) epochs_.erase(epochs_.begin());
  if (!epochs_.empty()) epochs_.front().start = std::max(epochs_.front().start, oldest.end);
  if (!epochs_.empty() && epochs_.front().start == end_) epochs_.clear();
  while (voter_sets_.size() > 1 && voter_sets_[1].offset < oldest.end) voter_sets_.erase(voter_sets_.begin());
}

}  // namespace weir::raft
