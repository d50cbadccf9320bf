// How a member that owns its share alone comes to its target: it gives up first, and takes what no other holds any more.
//
//            target without some of its own          has given them up, or kept all
//   kStable ---------------------------> kUnrevoked ------------------------------> kStable, in the target's epoch
//                                                   \-- others hold some of it ---> kUnreleased --> kStable
//
// Unit is a partition in consumer groups and an active task in streams groups. Members of share groups own nothing alone: they
// take their target as it is.
// Property: nothing is in `owned` or `revoking` of two members, as long as `is_taken` tells of everything in either.
#pragma once

#include "weir/base/function_ref.h"
#include "weir/coordinator/group/modern/member.h"

namespace weir::coordinator::modern {

template <typename Unit>
struct Held {
  Unit unit;
  int32_t since = 0;  // the member's epoch when it got it: commits of that epoch and later are good
  friend bool operator==(const Held&, const Held&) = default;
};

template <typename Unit>
struct MemberAssignment {
  int32_t epoch = 0;
  int32_t previous_epoch = -1;
  MemberState state = MemberState::kStable;
  std::vector<Held<Unit>> owned;     // both sorted by unit
  std::vector<Held<Unit>> revoking;  // still its own until it says that it has given them up

  const Held<Unit>* find(const Unit& unit) const {
    for (const auto* list : {&owned, &revoking}) {
      const auto found = std::ranges::lower_bound(*list, unit, {}, &Held<Unit>::unit);
      if (found != list->end() && found->unit == unit) return &*found;
    }
    return nullptr;
  }
  bool is_at(int32_t target_epoch) const { return state == MemberState::kStable && epoch == target_epoch; }
  friend bool operator==(const MemberAssignment&, const MemberAssignment&) = default;
};

template <typename Unit>
struct ReconcileInput {
  int32_t epoch = 0;                            // of the target
  const std::vector<Unit>& target;              // sorted
  const std::vector<Unit>* reported = nullptr;  // what the member says that it owns, sorted; null when it did not say
  bool subscription_changed = false;
  FunctionRef<bool(const Unit&)> is_subscribed;  // what it does not read any more it must give up at once
  FunctionRef<bool(const Unit&)> is_taken;       // another member holds it
};

namespace detail {

template <typename Unit>
bool still_has(const ReconcileInput<Unit>& input, const std::vector<Held<Unit>>& revoking) {
  if (revoking.empty()) return false;
  if (input.reported == nullptr) return true;
  return std::ranges::any_of(revoking,
                             [&](const Held<Unit>& held) { return std::ranges::binary_search(*input.reported, held.unit); });
}

template <typename Unit>
MemberAssignment<Unit> enter(const MemberAssignment<Unit>& member, int32_t epoch, MemberState state) {
  MemberAssignment<Unit> next;
  next.previous_epoch = member.epoch;
  next.epoch = epoch;
  next.state = state;
  return next;
}

// The target did not change, but what the member reads did.
template <typename Unit>
MemberAssignment<Unit> drop_unsubscribed(const MemberAssignment<Unit>& member, const ReconcileInput<Unit>& input) {
  std::vector<Held<Unit>> kept;
  std::vector<Held<Unit>> revoking = member.revoking;
  for (const Held<Unit>& held : member.owned) (input.is_subscribed(held.unit) ? kept : revoking).push_back(held);
  if (kept.size() == member.owned.size()) return member;
  std::ranges::sort(revoking, {}, &Held<Unit>::unit);
  const bool must_revoke = still_has(input, revoking);
  MemberAssignment<Unit> next = enter(member, member.epoch, must_revoke ? MemberState::kUnrevoked : member.state);
  next.owned = std::move(kept);
  next.revoking = must_revoke ? std::move(revoking) : member.revoking;
  return next;
}

template <typename Unit>
MemberAssignment<Unit> approach(const MemberAssignment<Unit>& member, const ReconcileInput<Unit>& input) {
  std::vector<Held<Unit>> owned;
  std::vector<Held<Unit>> revoking;
  for (const Held<Unit>& held : member.owned) {
    const bool stays = std::ranges::binary_search(input.target, held.unit) && input.is_subscribed(held.unit);
    (stays ? owned : revoking).push_back(held);
  }
  if (still_has(input, revoking)) {
    MemberAssignment<Unit> next = enter(member, member.epoch, MemberState::kUnrevoked);
    next.owned = std::move(owned);
    next.revoking = std::move(revoking);
    return next;
  }
  MemberAssignment<Unit> next = enter(member, input.epoch, MemberState::kStable);
  const size_t kept = owned.size();
  for (const Unit& unit : input.target) {
    const auto end = owned.begin() + static_cast<std::ptrdiff_t>(kept);
    const auto known = std::ranges::lower_bound(owned.begin(), end, unit, {}, &Held<Unit>::unit);
    if ((known != end && known->unit == unit) || !input.is_subscribed(unit)) continue;
    if (input.is_taken(unit)) {
      next.state = MemberState::kUnreleased;
    } else {
      owned.push_back({unit, input.epoch});
    }
  }
  std::ranges::sort(owned, {}, &Held<Unit>::unit);
  next.owned = std::move(owned);
  return next;
}

}  // namespace detail

// The member after this heartbeat; equal to `member` when it cannot go on yet.
template <typename Unit>
MemberAssignment<Unit> reconcile(const MemberAssignment<Unit>& member, const ReconcileInput<Unit>& input) {
  if (member.is_at(input.epoch) && !input.subscription_changed) return member;
  if (member.is_at(input.epoch)) return detail::drop_unsubscribed(member, input);
  if (member.state == MemberState::kUnrevoked && detail::still_has(input, member.revoking)) {
    return input.subscription_changed ? detail::drop_unsubscribed(member, input) : member;
  }
  return detail::approach(member, input);
}

}  // namespace weir::coordinator::modern
