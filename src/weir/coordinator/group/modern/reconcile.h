// Moves a member with an exclusive assignment toward its target assignment. The member first revokes the units that are not in
// its target, and then acquires the new units as other members release them.
//
//   kStable                --- target drops an owned unit ------------> kUnrevokedPartitions
//   kUnrevokedPartitions   --- revocation confirmed ------------------> kStable, in the target epoch
//   kUnrevokedPartitions   --- revoked, new units not yet released ---> kUnreleasedPartitions
//   kUnreleasedPartitions  --- other members release the units -------> kStable
//
// Unit is a partition in consumer groups and a task in streams groups. Share groups have no exclusive assignments; their members
// get the target directly.
//
// Invariants: no unit is in `owned` or `revoking` of two members, provided that `is_owned_by_other` covers both lists.
#pragma once

#include <fmt/core.h>

#include "weir/base/error.h"
#include "weir/base/function_ref.h"
#include "weir/coordinator/group/modern/member.h"

namespace weir::coordinator::modern {

template <typename Unit>
struct OwnedUnit {
  Unit unit;
  int32_t assignment_epoch = 0;  // member epoch at assignment; commits with this or a later epoch are valid
  friend bool operator==(const OwnedUnit&, const OwnedUnit&) = default;
};

template <typename Unit>
struct MemberAssignment {
  int32_t epoch = 0;
  int32_t previous_epoch = -1;
  MemberState state = MemberState::kStable;
  std::vector<OwnedUnit<Unit>> owned;     // both lists are sorted by unit
  std::vector<OwnedUnit<Unit>> revoking;  // still owned until the member confirms the revocation

  const OwnedUnit<Unit>* find(const Unit& unit) const {
    for (const auto* list : {&owned, &revoking}) {
      const auto found = std::ranges::lower_bound(*list, unit, {}, &OwnedUnit<Unit>::unit);
      if (found != list->end() && found->unit == unit) return &*found;
    }
    return nullptr;
  }
  std::vector<Unit> owned_units() const {
    std::vector<Unit> units;
    for (const OwnedUnit<Unit>& held : owned) units.push_back(held.unit);
    return units;
  }

  bool is_reconciled_to(int32_t target_epoch) const { return state == MemberState::kStable && epoch == target_epoch; }
  friend bool operator==(const MemberAssignment&, const MemberAssignment&) = default;
};

// Checks the epoch of a heartbeat that reports these units. Errors: kFencedMemberEpoch.
template <typename Unit>
Result<void> check_epoch(std::string_view group_type, const MemberAssignment<Unit>& member, int32_t epoch,
                         const std::optional<std::vector<Unit>>& reported) {
  if (epoch == kJoinEpoch || epoch == member.epoch) return {};
  const auto is_owned = [&](const Unit& one) {
    return std::ranges::binary_search(member.owned, one, {}, &OwnedUnit<Unit>::unit);
  };
  // The response with the new epoch was lost.
  if (epoch == member.previous_epoch && epoch < member.epoch && reported && std::ranges::all_of(*reported, is_owned)) return {};
  return fail(ErrorCode::kFencedMemberEpoch,
              fmt::format("The {} group member has a {} member epoch ({}) than the one known by the group coordinator ({}). "
                          "The member must abandon all its partitions and rejoin.",
                          group_type, epoch > member.epoch ? "greater" : "smaller", epoch, member.epoch));
}

template <typename Unit>
struct ReconcileInput {
  int32_t epoch = 0;                            // the target epoch
  const std::vector<Unit>& target;              // sorted
  const std::vector<Unit>* reported = nullptr;  // units that the member reports as owned, sorted; null if omitted
  bool subscription_changed = false;
  FunctionRef<bool(const Unit&)> is_subscribed;      // unsubscribed units are revoked immediately
  FunctionRef<bool(const Unit&)> is_owned_by_other;  // whether another member owns the unit
};

namespace detail {

template <typename Unit>
bool owns_any(const ReconcileInput<Unit>& input, const std::vector<OwnedUnit<Unit>>& revoking) {
  if (revoking.empty()) return false;
  if (input.reported == nullptr) return true;
  return std::ranges::any_of(revoking,
                             [&](const OwnedUnit<Unit>& held) { return std::ranges::binary_search(*input.reported, held.unit); });
}

template <typename Unit>
MemberAssignment<Unit> transition_to(const MemberAssignment<Unit>& member, int32_t epoch, MemberState state) {
  MemberAssignment<Unit> next;
  next.previous_epoch = member.epoch;
  next.epoch = epoch;
  next.state = state;
  return next;
}

// Handles a subscription change while the target is unchanged.
template <typename Unit>
MemberAssignment<Unit> drop_unsubscribed(const MemberAssignment<Unit>& member, const ReconcileInput<Unit>& input) {
  std::vector<OwnedUnit<Unit>> kept;
  std::vector<OwnedUnit<Unit>> revoking = member.revoking;
  for (const OwnedUnit<Unit>& held : member.owned) (input.is_subscribed(held.unit) ? kept : revoking).push_back(held);
  if (kept.size() == member.owned.size()) return member;
  std::ranges::sort(revoking, {}, &OwnedUnit<Unit>::unit);
  const bool must_revoke = owns_any(input, revoking);
  MemberAssignment<Unit> next =
      transition_to(member, member.epoch, must_revoke ? MemberState::kUnrevokedPartitions : member.state);
  next.owned = std::move(kept);
  next.revoking = must_revoke ? std::move(revoking) : member.revoking;
  return next;
}

template <typename Unit>
MemberAssignment<Unit> compute_next_assignment(const MemberAssignment<Unit>& member, const ReconcileInput<Unit>& input) {
  std::vector<OwnedUnit<Unit>> owned;
  std::vector<OwnedUnit<Unit>> revoking;
  for (const OwnedUnit<Unit>& held : member.owned) {
    const bool stays = std::ranges::binary_search(input.target, held.unit) && input.is_subscribed(held.unit);
    (stays ? owned : revoking).push_back(held);
  }
  if (owns_any(input, revoking)) {
    MemberAssignment<Unit> next = transition_to(member, member.epoch, MemberState::kUnrevokedPartitions);
    next.owned = std::move(owned);
    next.revoking = std::move(revoking);
    return next;
  }
  MemberAssignment<Unit> next = transition_to(member, input.epoch, MemberState::kStable);
  const size_t kept = owned.size();
  for (const Unit& unit : input.target) {
    const auto end = owned.begin() + static_cast<std::ptrdiff_t>(kept);
    const auto known = std::ranges::lower_bound(owned.begin(), end, unit, {}, &OwnedUnit<Unit>::unit);
    if ((known != end && known->unit == unit) || !input.is_subscribed(unit)) continue;
    if (input.is_owned_by_other(unit)) {
      next.state = MemberState::kUnreleasedPartitions;
    } else {
      owned.push_back({unit, input.epoch});
    }
  }
  std::ranges::sort(owned, {}, &OwnedUnit<Unit>::unit);
  next.owned = std::move(owned);
  return next;
}

}  // namespace detail

// Returns the member's assignment after a heartbeat; equal to `member` if it cannot make progress yet.
template <typename Unit>
MemberAssignment<Unit> reconcile(const MemberAssignment<Unit>& member, const ReconcileInput<Unit>& input) {
  if (member.is_reconciled_to(input.epoch) && !input.subscription_changed) return member;
  if (member.is_reconciled_to(input.epoch)) return detail::drop_unsubscribed(member, input);
  if (member.state == MemberState::kUnrevokedPartitions && detail::owns_any(input, member.revoking)) {
    return input.subscription_changed ? detail::drop_unsubscribed(member, input) : member;
  }
  return detail::compute_next_assignment(member, input);
}

}  // namespace weir::coordinator::modern
