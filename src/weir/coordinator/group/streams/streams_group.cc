#include "weir/coordinator/group/streams/streams_group.h"

#include "weir/coordinator/group/stepper.h"
#include "weir/coordinator/group/streams/options.h"

namespace weir::coordinator::streams {

// Checks every record type: after compaction, any of them can be replayed first.
bool StreamsGroup::is_deleted() const {
  return !state_.has_epoch_record && state_.members.empty() && state_.targets.empty() && !state_.topology &&
         state_.target_epoch == modern::kFirstEpoch;
}

bool StreamsGroup::is_subscribed_to(std::string_view topic) const {
  return !state_.members.empty() && state_.topology && find_subtopology(*state_.topology, std::string(topic)) != nullptr;
}

void StreamsGroup::on_loaded(group::Now now) {
  const int64_t session_ms = config_of(group_context_.config_context(), state_.id).session_timeout_ms;
  for (const auto& [id, member] : state_.members) {
    volatile_state_.deadlines.set(id, modern::DeadlineKind::kHeartbeat, group::after(now.mono, session_ms));
    if (member.assignment.state != MemberState::kUnrevokedPartitions) continue;
    volatile_state_.deadlines.set(id, modern::DeadlineKind::kRevoke, group::after(now.mono, member.rebalance_timeout_ms));
  }
}

modern::Rows StreamsGroup::tick(group::Now now) {
  std::vector<std::string> late;
  for (const auto& due : modern::expired_members(volatile_state_.deadlines, state_, now.mono)) {
    const Member* const member = state_.member(due.member);
    late.push_back(due.member);
    const bool session_expired = due.kind == modern::DeadlineKind::kHeartbeat;
    volatile_state_.cause = {session_expired ? "exceeded its session timeout" : "did not revoke its tasks in time",
                             group::describe_member(*member)};
  }
  return modern::write(remove(state_, volatile_state_, late)).value_or(modern::Rows());
}

modern::Rows StreamsGroup::tombstones() const {
  Records records;
  add_group_tombstones(records, state_);
  return modern::write(records).value_or(modern::Rows());
}

}  // namespace weir::coordinator::streams
