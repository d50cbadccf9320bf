#include "weir/coordinator/group/consumer/consumer_group.h"

#include "weir/coordinator/group/stepper.h"

namespace weir::coordinator::consumer {

using modern::DeadlineKind;

namespace {

std::string_view removal_reason(DeadlineKind kind) {
  switch (kind) {
    case DeadlineKind::kHeartbeat: return "exceeded its session timeout";
    case DeadlineKind::kRevoke: return "did not revoke its partitions in time";
    case DeadlineKind::kJoin: return "did not rejoin in time";
    case DeadlineKind::kSync: return "did not send SyncGroup in time";
  }
  return "was removed";
}

}  // namespace

// Checks every record type: after compaction, any of them can be replayed first.
bool ConsumerGroup::is_deleted() const {
  return !state_.has_epoch_record && state_.members.empty() && state_.targets.empty() && state_.patterns.empty() &&
         state_.target_epoch == modern::kFirstEpoch;
}

bool ConsumerGroup::is_subscribed_to(std::string_view topic) const {
  if (state_.subscriber_counts.contains(topic)) return true;
  return std::ranges::any_of(state_.patterns,
                             [&](const auto& row) { return std::ranges::binary_search(row.second.topics, topic); });
}

void ConsumerGroup::on_loaded(group::Now now) {
  if (group_context_.planted().epoch_forgotten) state_.owners.clear();
  const HeartbeatContext seen = heartbeat_context(now);
  for (const auto& [id, member] : state_.members) {
    const int64_t session_ms = member.classic ? member.classic->session_timeout_ms : seen.config.session_timeout_ms;
    volatile_state_.deadlines.set(id, DeadlineKind::kHeartbeat, group::after(now.mono, session_ms));
    if (member.assignment.state != MemberState::kUnrevokedPartitions || member.classic) continue;
    volatile_state_.deadlines.set(id, DeadlineKind::kRevoke, group::after(now.mono, member.rebalance_timeout_ms));
  }
}

modern::Rows ConsumerGroup::tick(group::Now now) {
  std::vector<std::string> late;
  for (const auto& due : modern::expired_members(volatile_state_.deadlines, state_, now.mono)) {
    const Member* const member = state_.member(due.member);
    late.push_back(due.member);
    volatile_state_.cause = {std::string(removal_reason(due.kind)), group::describe_member(*member)};
  }
  return modern::write(remove(state_, volatile_state_, heartbeat_context(now), late)).value_or(modern::Rows());
}

modern::Rows ConsumerGroup::tombstones() const {
  Records records;
  add_group_tombstones(records, state_);
  return modern::write(records).value_or(modern::Rows());
}

std::string_view ConsumerGroup::assignor() const {
  std::map<std::string_view, size_t> votes;
  for (const auto& [id, member] : state_.members) {
    if (member.assignor) ++votes[*member.assignor];
  }
  const auto best = std::ranges::max_element(votes, {}, [](const auto& row) { return row.second; });
  return best == votes.end() ? group_context_.default_assignor() : best->first;
}

}  // namespace weir::coordinator::consumer
