#include "weir/placement/member_state.h"

namespace weir::placement {

void MemberState::set_units(std::vector<Unit> units, MonoTime now) {
  if (units == units_) return;
  units_ = std::move(units);
  have_units_changed_ = true;
  deferral_ = kDeferralMin;
  review(now);
}

void MemberState::set_report(Report report, MonoTime now) {
  if (report == report_) return;
  report_ = std::move(report);
  review(now);
}

void MemberState::review(MonoTime now) {
  if (is_joining_) return;
  // Only the leader's units are assigned. The others rejoin too, so that the rebalance does not wait for their heartbeats.
  if (have_units_changed_ && (is_leader_ || !has_same_workloads(placement_, units_))) is_rebalance_requested_ = true;
  have_units_changed_ = false;
  const Urgency urgency = urgency_of(name_, sent_report_, report_, placement_);
  if (urgency == Urgency::kImmediate) {
    is_rebalance_requested_ = true;
    deferral_ = kDeferralMin;
  }
  deferred_until_ = urgency == Urgency::kDeferred ? std::min(deferred_until_, now + deferral_) : kFarFuture;
}

Member MemberState::begin_join(MonoTime now) {
  if (now >= deferred_until_) deferral_ = std::min(2 * deferral_, kDeferralMax);
  is_joining_ = true;
  is_leader_ = false;
  have_units_changed_ = false;
  is_rebalance_requested_ = false;
  deferred_until_ = kFarFuture;
  expires_at_ = kFarFuture;
  sent_report_ = report_;
  return {.name = name_,
          .report = report_,
          .epoch = epoch_,
          .claims = claims_of(name_, placement_, units_),
          .age = now - joined_at_.value_or(now)};
}

MemberAssignment MemberState::lead(std::vector<Member> members, int32_t group_generation, int standbys, MonoTime now) {
  // The group's generation survives a restart of all members, and the members' epochs survive the deletion of the group.
  auto epoch = static_cast<uint64_t>(std::max(group_generation, 1));
  for (const Member& member : members) epoch = std::max(epoch, member.epoch + 1);
  Decision decision = assign(units_, std::move(members), placement_, standbys);
  is_leader_ = true;
  if (decision.expires_after) expires_at_ = now + *decision.expires_after;
  return {.epoch = epoch, .placement = std::move(decision.placement)};
}

void MemberState::receive(MemberAssignment assignment, MonoTime now) {
  if (assignment.placement.members != placement_.members) deferral_ = kDeferralMin;
  placement_ = std::move(assignment.placement);
  epoch_ = assignment.epoch;
  ++generation_;
  if (!joined_at_) joined_at_ = now;
  is_joining_ = false;
  review(now);
}

void MemberState::clear_placement() {
  placement_ = {};
  ++generation_;
  is_joining_ = true;
}

}  // namespace weir::placement
