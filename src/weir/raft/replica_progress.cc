#include "weir/raft/replica_progress.h"

#include <algorithm>

namespace weir::raft {

const ReplicaProgress* ReplicaTable::find(const ReplicaKey& replica) const {
  const auto found = std::ranges::find_if(replicas_, [&](const ReplicaProgress& one) { return one.replica.matches(replica); });
  return found == replicas_.end() ? nullptr : &*found;
}

ReplicaProgress& ReplicaTable::get_or_create(const ReplicaKey& replica) {
  if (const ReplicaProgress* known = find(replica)) return replicas_[static_cast<size_t>(known - replicas_.data())];
  if (replicas_.size() >= kReplicasMax) replicas_.erase(std::ranges::min_element(replicas_, {}, &ReplicaProgress::last_fetch));
  replicas_.push_back({.replica = replica});
  return replicas_.back();
}

Admission ReplicaTable::admit(const ReplicaKey& replica, const Incarnation& incarnation, MonoTime now) {
  if (replica.id == kNoBroker || incarnation.id == 0) return Admission::kCounted;
  ReplicaProcesses& known = get_or_create(replica).processes;
  if (incarnation.id == known.current) {
    known.seen_at = now;
    if (known.rival != 0 && known.overlaps < kOverlapsMin && now - known.overlap_at >= kOverlapSpacing) {
      ++known.overlaps;
      known.overlap_at = now;
    }
    return Admission::kCounted;
  }
  const bool is_earlier = incarnation.uptime > now - known.started_at;
  if (known.current == 0 || is_earlier || now - known.seen_at >= kTakeoverSilence) {
    known = {.current = incarnation.id, .started_at = now + -incarnation.uptime, .seen_at = now};
    return Admission::kCounted;
  }
  if (incarnation.id != known.rival) {
    known.rival = incarnation.id;
    known.overlaps = 0;
    known.overlap_at = now;
  }
  known.rival_seen_at = now;
  return known.overlaps >= kOverlapsMin ? Admission::kDuplicate : Admission::kUncounted;
}

bool ReplicaTable::is_contested(const ReplicaKey& replica, MonoTime now) const {
  const ReplicaProgress* progress = find(replica);
  return progress != nullptr && progress->processes.rival != 0 && now - progress->processes.rival_seen_at < 2 * kTakeoverSilence;
}

void ReplicaTable::on_fetch(const ReplicaKey& replica, Offset offset, Offset leader_end, MonoTime now) {
  if (replica.id == kNoBroker) return;
  ReplicaProgress& progress = get_or_create(replica);
  // Reaching the log end as of the previous fetch also counts, because under load no replica ever has the very last record.
  if (offset >= leader_end) {
    progress.last_caught_up = now;
    progress.was_caught_up = true;
  } else if (progress.leader_end > Offset(0) && offset >= progress.leader_end) {
    progress.last_caught_up = std::max(progress.last_caught_up, progress.last_fetch);
    progress.was_caught_up = true;
  }
  progress.end = offset;
  progress.last_fetch = now;
  progress.leader_end = leader_end;
}

bool ReplicaTable::is_caught_up(const ReplicaKey& replica, MonoTime now, Duration lag) const {
  const ReplicaProgress* progress = find(replica);
  return progress != nullptr && progress->was_caught_up && now - progress->last_caught_up <= lag;
}

}  // namespace weir::raft
