// Chooses the replication slot and the publication of a source whose cluster may have been recovered from another. Pure.
//
// Invariants: while a recovery is open, the source changes nothing that the original uses. The exception is a slot that the user
// has named, which a source takes when it is resumed after a restore.
#pragma once

#include <string>
#include <vector>

#include "weir/connect/cdc/postgres/position.h"
#include "weir/connect/cdc/postgres/settings.h"
#include "weir/connect/cdc/start_plan.h"

namespace weir::connect::cdc {

struct SlotPlan : RecoveryPlan {
  bool may_continue = true;   // false if the user has changed the slot
  std::string original_slot;  // it is left to the original until the recovery is finished
  std::vector<std::string> obsolete_slots;
};

// Also changes the slot, the publication and the ownership in `settings`, which must be as the options have set them.
SlotPlan plan_slot(Settings& settings, const Position& stored, const Recoveries& recoveries);
// The settings that refer to another slot of the source, and to the publication of the same name.
Settings with_slot(Settings settings, const std::string& slot);

}  // namespace weir::connect::cdc
