// What ALTER ... ACCEPT, REVERT, REBUILD and DISCARD do with the versions of a materialized view, a sink or an alert.
#pragma once

#include <cstdint>

namespace weir::sql {

enum class VersionAction : uint8_t {
  kAccept,   // moves the waiting sinks and alerts to the current version
  kRevert,   // returns to the newest saved version
  kRebuild,  // computes the current definition again from its inputs
  kDiscard,  // drops the saved versions
};

}  // namespace weir::sql
