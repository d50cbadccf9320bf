// One member's turn: it says what it wants, the group's epoch and target follow, and the member goes on towards its target. The
// same for members of both protocols.
//
// Nothing changes here: the records say what is to become true, and apply() makes it so. Until then the group is seen with this
// one member as it will be.
#pragma once

#include "weir/coordinator/group/consumer/heartbeat_context.h"
#include "weir/coordinator/group/consumer/state.h"

namespace weir::coordinator::consumer {

// Who speaks: the member as the group knows it, or a new one.
struct Requester {
  Member member;
  std::string replaces;  // the static member whose place it takes; "": none
};
// The next one with the instance id of `holder`, which owns what that one owned.
Requester replacement_for(const Member& holder, std::string id);
void replace_static_member(Records& records, const State& group, const Requester& replacement);

class MemberUpdate {
 public:
  MemberUpdate(const State& group, const HeartbeatContext& context, const Requester& requester);

  // Notes what the member is from now on; the group's epoch rises when that, or its topics since `topics_seen`, ask for it.
  // Errors: kInvalidRegularExpression.
  Result<void> update(MemberMetadata member_metadata, Offset topics_seen);
  // Makes a new target when the epoch asks for one and it is time.
  void update_target();
  // Brings the member nearer to its target; `owned` is what it says that it owns.
  void reconcile_member(const Partitions* owned);

  const Member& member() const { return after_; }
  const Member& before() const { return before_; }
  // Why the epoch rose; "" when it did not.
  std::string_view cause() const { return cause_; }
  int32_t epoch() const { return epoch_; }  // of the group, from now on
  int32_t target_epoch() const { return target_epoch_; }
  Records take_records() && { return std::move(records_); }

 private:
  bool is_other(const Member& member) const { return member.id != after_.id && member.id != replaces_; }
  bool others_use(const std::string& pattern) const;
  bool drop_pattern();
  Result<bool> resolve_pattern(const std::string& pattern);
  Result<bool> refresh_patterns();
  void bump_epoch(int64_t metadata_hash);
  std::vector<std::string_view> topics_of_group() const;
  std::vector<Uuid> topics_of(const MemberMetadata& member) const;
  std::string_view preferred_assignor() const;
  const std::string& current_id() const { return replaces_.empty() ? after_.id : replaces_; }  // where the group has it until now

  const State& group_;
  const HeartbeatContext& context_;
  std::string replaces_;
  Member before_;
  Member after_;
  std::map<std::string, ResolvedPattern, std::less<>> patterns_;
  int32_t epoch_;
  int32_t target_epoch_;
  Partitions target_;
  bool subscription_changed_ = false;
  std::string_view cause_;
  Records records_;
};

}  // namespace weir::coordinator::consumer
