// One group of any type, with its committed offsets and its timer.
//
// Owner: GroupPartition.
//
// Shard: runs on the broker shard.
//
// Invariants:
// - `state.id` is the group ID for every type of group.
// - A group is either classic (`modern` is null) or modern (`state` has no members).
#pragma once

#include <algorithm>
#include <memory>

#include "weir/coordinator/group/history.h"
#include "weir/coordinator/group/modern/modern_group.h"
#include "weir/coordinator/group/state.h"
#include "weir/coordinator/offsets.h"
#include "weir/runtime/event.h"
#include "weir/runtime/executor.h"

namespace weir::coordinator {

class GroupPartition;

// The result of a write, shared with the requests that wait for it.
struct WriteOutcome {
  runtime::Event done;
  Result<void> result;
};

struct GroupEntry final : runtime::Timer {
  explicit GroupEntry(GroupPartition& partition) : partition(partition) {}
  void on_fire() override;

  bool has_members() const { return modern != nullptr ? modern->member_count() > 0 : state.phase != group::Phase::kEmpty; }
  // True while the group is being deleted, and after its partition was closed.
  bool is_dead() const { return state.phase == group::Phase::kDead; }
  MonoTime wake_at() const { return modern == nullptr ? state.wake_at : std::min(state.wake_at, modern->wake_at()); }

  GroupPartition& partition;
  group::GroupState state;
  std::unique_ptr<modern::ModernGroup> modern;
  // The last write of a modern group. Responses about the group wait until this write is committed.
  Offset last_write_offset = kNoOffset;
  std::shared_ptr<WriteOutcome> last_outcome;
  Offsets offsets;
  MonoTime armed_for = kFarFuture;
  group::History history;
};

// Returns null if `entry` is null or holds another type of group.
template <typename Group>
Group* group_as(const GroupEntry* entry) {
  const bool matches = entry != nullptr && entry->modern != nullptr && entry->modern->kind() == Group::kKind;
  return matches ? static_cast<Group*>(entry->modern.get()) : nullptr;
}

}  // namespace weir::coordinator
