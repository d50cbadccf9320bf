// Spills tables within an epoch. Their changes are first written to the log as a part of the epoch's record.
#include <algorithm>

#include "weir/streams/job/job_dataflows.h"
#include "weir/streams/view/snapshot_publisher.h"

namespace weir::streams {

bool JobDataflows::must_spill_within_epoch() const {
  return std::ranges::any_of(members_,
                             [](const Member& member) { return !member.stopped && member.memory->must_spill_within_epoch(); });
}

runtime::Task<void> JobDataflows::spill_within_epoch() {
  if (has_loans_) co_await end_loans();
  for (const Member& member : members_) {
    if (is_abandoned() || member.stopped || !member.memory->must_spill_within_epoch()) continue;
    member.memory->cancel_spilling();
    std::vector<Table*> changed = member.dataflow->spillable_tables();
    std::erase_if(changed, [](const Table* table) { return table->changes() == 0; });
    if (!changed.empty()) {
      const bool is_stored = co_await parts_->store_part(std::move(changed), stop_);
      if (!is_stored) abandon();
    }
    while (!is_abandoned() && member.memory->spill_step()) {
      if (time_slice_.is_expired()) co_await time_slice_.yield_turn();
      check_grace_period();
    }
    snapshots_->publish();
  }
}

}  // namespace weir::streams
