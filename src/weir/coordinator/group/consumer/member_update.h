// Processes one heartbeat or JoinGroup request of a consumer group: updates the member's metadata, the group epoch and the target
// assignment, and then reconciles the member with its target.
//
// The group is not modified. The result is a list of records for apply(); until then, this class overlays the updated member on
// the group.
#pragma once

#include "weir/coordinator/group/consumer/heartbeat_context.h"
#include "weir/coordinator/group/consumer/state.h"

namespace weir::coordinator::consumer {

// The member that sent the request: an existing member or a new one.
struct Requester {
  Member member;
  std::string replaces;  // ID of the static member being replaced, or empty
};
// Returns a new member that replaces the static member `holder` and inherits its assignment.
Requester replacement_for(const Member& holder, std::string id);

class MemberUpdate {
 public:
  MemberUpdate(const State& group, const HeartbeatContext& context, const Requester& requester);

  // Sets the member's metadata. Bumps the group epoch if the subscription has changed, or if the subscribed topics have changed
  // since `applied_topics_offset`. Errors: kInvalidRegularExpression.
  Result<void> update(MemberMetadata member_metadata, Offset applied_topics_offset);
  // Computes a new target assignment if the current one is outdated and the assignment interval has passed.
  void update_target();
  // Moves the member toward its target assignment. `owned` is the partitions reported in the request, or null if omitted.
  void reconcile_member(const Partitions* owned);

  const Member& member() const { return after_; }
  int32_t epoch() const { return epoch_; }  // the group epoch after the update
  int32_t target_epoch() const { return target_epoch_; }
  // Returns the records, and stores the cause of the epoch bump if there was one.
  Records finish(VolatileState& volatile_state) &&;

 private:
  bool is_other(const Member& member) const { return member.id != after_.id && member.id != replaces_; }
  bool is_pattern_used_by_others(const std::string& pattern) const;
  bool drop_pattern();
  Result<bool> resolve_pattern(const std::string& pattern);
  Result<bool> refresh_patterns();
  void bump_epoch(int64_t metadata_hash);
  std::vector<std::string_view> topics_of_group() const;
  std::vector<Uuid> topics_of(const MemberMetadata& member) const;
  std::string_view preferred_assignor() const;
  // The ID under which the member is stored in `group_`.
  const std::string& current_id() const { return replaces_.empty() ? after_.id : replaces_; }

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
  std::string_view cause_;  // the reason for the epoch bump; empty if there was none
  Records records_;
};

}  // namespace weir::coordinator::consumer
