// What a member knows: its inputs, the last placement, and when it must rejoin the group. Pure.
//
// Owner: GroupMember.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "weir/placement/assignor.h"
#include "weir/placement/encoding.h"

namespace weir::placement {

class MemberState {
 public:
  // Deferred changes wait for the first of these delays, and twice as long each time, until the group or the units change.
  static constexpr Duration kDeferralMin = 1s;
  static constexpr Duration kDeferralMax = 16s;

  explicit MemberState(std::string name) : name_(std::move(name)) {}

  void set_units(std::vector<Unit> units, MonoTime now);
  void set_report(Report report, MonoTime now);
  void request_rebalance() { is_rebalance_requested_ = true; }
  // Whether the member should rejoin. Changes during a rebalance count once it has ended.
  bool needs_rebalance(MonoTime now) const { return is_rebalance_requested_ || now >= std::min(deferred_until_, expires_at_); }

  // Returns the member for the next JoinGroup.
  Member begin_join(MonoTime now);
  // The leader's work. The result has no join ID and no units.
  MemberAssignment lead(std::vector<Member> members, int32_t group_generation, int standbys, MonoTime now);
  void receive(MemberAssignment assignment, MonoTime now);
  // The coordinator has removed the member.
  void reset_age() { joined_at_.reset(); }
  // Another process has taken the member's place.
  void clear_placement();

  const std::vector<Unit>& units() const { return units_; }
  const Placement& placement() const { return placement_; }
  uint64_t generation() const { return generation_; }

 private:
  void review(MonoTime now);

  const std::string name_;
  std::vector<Unit> units_;
  Report report_;
  Report sent_report_;
  Placement placement_;
  uint64_t epoch_ = 0;
  uint64_t generation_ = 0;
  std::optional<MonoTime> joined_at_;
  bool is_joining_ = true;
  bool is_leader_ = false;
  bool have_units_changed_ = false;  // since they were last used for the group
  bool is_rebalance_requested_ = false;
  Duration deferral_ = kDeferralMin;
  MonoTime deferred_until_ = kFarFuture;
  MonoTime expires_at_ = kFarFuture;
};

}  // namespace weir::placement
