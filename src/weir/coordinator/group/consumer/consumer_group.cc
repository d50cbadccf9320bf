#include "weir/coordinator/group/consumer/consumer_group.h"

#include "weir/coordinator/group/stepper.h"

namespace weir::coordinator::consumer {

using modern::Duty;

namespace {

std::string_view failing_in(Duty duty) {
  switch (duty) {
    case Duty::kHeartbeat: return "was silent for its session";
    case Duty::kRevoke: return "did not give up partitions in time";
    case Duty::kJoin: return "did not join again in time";
    case Duty::kSync: return "did not take its assignment";
  }
  return "was removed";
}

}  // namespace

// A compacted log has its records in any order: what came first may be any of them.
bool Kept::is_gone() const {
  return !state_.is_recorded && state_.members.empty() && state_.targets.empty() && state_.patterns.empty() &&
         state_.target_epoch == modern::kFirstEpoch;
}

bool Kept::reads(std::string_view topic) const {
  if (state_.readers.contains(topic)) return true;
  return std::ranges::any_of(state_.patterns,
                             [&](const auto& row) { return std::ranges::binary_search(row.second.topics, topic); });
}

Result<void> Kept::apply(const modern::Row& row) {
  WEIR_TRY(const std::optional<Record> record, modern::read<Record>(row));
  if (record) consumer::apply(state_, *record);
  return {};
}

void Kept::opened(group::Now now) {
  if (site_.planted().epoch_forgotten) state_.owners.clear();
  const World seen = world(now);
  for (const auto& [id, member] : state_.members) {
    const int64_t session_ms = member.classic ? member.classic->session_timeout_ms : seen.rules.session_timeout_ms;
    soft_.deadlines.set(id, Duty::kHeartbeat, group::after(now.mono, session_ms));
    if (member.holding.state != MemberState::kUnrevoked || member.classic) continue;
    soft_.deadlines.set(id, Duty::kRevoke, group::after(now.mono, member.rebalance_timeout_ms));
  }
}

modern::Rows Kept::tick(group::Now now) {
  std::vector<std::string> late;
  for (const auto& due : modern::late_members(soft_.deadlines, state_, now.mono)) {
    const Member* const member = state_.member(due.member);
    late.push_back(due.member);
    soft_.cause = {std::string(failing_in(due.duty)), group::who_is(member->client_id, member->client_host, member->id)};
  }
  return modern::write(remove(state_, soft_, world(now), late)).value_or(modern::Rows());
}

modern::Rows Kept::tombstones() const {
  Records records;
  forget_group(records, state_);
  return modern::write(records).value_or(modern::Rows());
}

std::string_view Kept::assignor() const {
  std::map<std::string_view, size_t> votes;
  for (const auto& [id, member] : state_.members) {
    if (member.assignor) ++votes[*member.assignor];
  }
  const auto best = std::ranges::max_element(votes, {}, [](const auto& row) { return row.second; });
  return best == votes.end() ? site_.default_assignor() : best->first;
}

}  // namespace weir::coordinator::consumer
