#include "weir/coordinator/group/streams/streams_group.h"

#include "weir/coordinator/group/stepper.h"
#include "weir/coordinator/group/streams/options.h"

namespace weir::coordinator::streams {

// A compacted log has its records in any order: what came first may be any of them.
bool Kept::is_gone() const {
  return !state_.is_recorded && state_.members.empty() && state_.targets.empty() && !state_.topology &&
         state_.target_epoch == modern::kFirstEpoch;
}

bool Kept::reads(std::string_view topic) const {
  return !state_.members.empty() && state_.topology && reader_of(*state_.topology, std::string(topic)) != nullptr;
}

Result<void> Kept::apply(const modern::Row& row) {
  WEIR_TRY(const std::optional<Record> record, modern::read<Record>(row));
  if (record) streams::apply(state_, *record);
  return {};
}

void Kept::opened(group::Now now) {
  const int64_t session_ms = rules_of(site_.context(), state_.id).session_timeout_ms;
  for (const auto& [id, member] : state_.members) {
    soft_.deadlines.set(id, modern::Duty::kHeartbeat, group::after(now.mono, session_ms));
    if (member.holding.state != MemberState::kUnrevoked) continue;
    soft_.deadlines.set(id, modern::Duty::kRevoke, group::after(now.mono, member.rebalance_timeout_ms));
  }
}

modern::Rows Kept::tick(group::Now now) {
  std::vector<std::string> late;
  for (const auto& due : modern::late_members(soft_.deadlines, state_, now.mono)) {
    const Member* const member = state_.member(due.member);
    late.push_back(due.member);
    const bool was_silent = due.duty == modern::Duty::kHeartbeat;
    soft_.cause = {was_silent ? "was silent for its session" : "did not give up tasks in time",
                   group::who_is(member->client_id, member->client_host, member->id)};
  }
  return modern::write(remove(state_, soft_, late)).value_or(modern::Rows());
}

modern::Rows Kept::tombstones() const {
  Records records;
  forget_group(records, state_);
  return modern::write(records).value_or(modern::Rows());
}

}  // namespace weir::coordinator::streams
