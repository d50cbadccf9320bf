#include "weir/coordinator/share/share_group.h"

#include "weir/coordinator/group/stepper.h"

namespace weir::coordinator::share {

bool ShareGroup::is_deleted() const {
  return !state_.has_epoch_record && state_.members.empty() && state_.targets.empty() &&
         state_.target_epoch == modern::kFirstEpoch && state_.initialized.empty();
}

HeartbeatContext ShareGroup::heartbeat_context(group::Now now) const {
  const metadata::MetadataImage& image = group_context_.image();
  return {image, group_context_.topics_change_offset(), settings_of({image, fixed_, kNoBroker}, state_.id), now};
}

void ShareGroup::on_loaded(group::Now now) {
  const int64_t session_timeout_ms = heartbeat_context(now).settings.session_timeout_ms;
  for (const auto& [id, member] : state_.members)
    volatile_state_.deadlines.set(id, modern::DeadlineKind::kHeartbeat, group::after(now.mono, session_timeout_ms));
}

modern::Rows ShareGroup::tick(group::Now now) {
  std::vector<std::string> late;
  for (const auto& due : modern::expired_members(volatile_state_.deadlines, state_, now.mono)) late.push_back(due.member);
  return modern::write(remove_members(state_, volatile_state_, heartbeat_context(now), late)).value_or(modern::Rows());
}

modern::Rows ShareGroup::tombstones() const { return modern::write(tombstones_of(state_)).value_or(modern::Rows()); }

}  // namespace weir::coordinator::share
