#include "weir/coordinator/share/share_group.h"

#include "weir/coordinator/group/stepper.h"

namespace weir::coordinator::share {

bool KeptShareGroup::is_gone() const {
  return !state_.is_recorded && state_.members.empty() && state_.targets.empty() && state_.target_epoch == modern::kFirstEpoch &&
         state_.initialized.empty();
}

Result<void> KeptShareGroup::apply(const modern::Row& row) {
  WEIR_TRY(const std::optional<GroupRecord> record, modern::read<GroupRecord>(row));
  if (record) share::apply(state_, *record);
  return {};
}

GroupWorld KeptShareGroup::world(group::Now now) const {
  const metadata::MetadataImage& image = site_.image();
  return {image, site_.topics_changed(), settings_of({image, fixed_, kNoBroker}, state_.id), now};
}

void KeptShareGroup::opened(group::Now now) {
  const int64_t session_ms = world(now).settings.session_ms;
  for (const auto& [id, member] : state_.members)
    soft_.deadlines.set(id, modern::Duty::kHeartbeat, group::after(now.mono, session_ms));
}

modern::Rows KeptShareGroup::tick(group::Now now) {
  std::vector<std::string> late;
  for (const auto& due : modern::late_members(soft_.deadlines, state_, now.mono)) late.push_back(due.member);
  return modern::write(remove_members(state_, soft_, world(now), late)).value_or(modern::Rows());
}

modern::Rows KeptShareGroup::tombstones() const { return modern::write(tombstones_of(state_)).value_or(modern::Rows()); }

}  // namespace weir::coordinator::share
