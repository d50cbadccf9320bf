// The partitions that the lag of a group omits: they are assigned and may have records, but have no committed offset. The cluster
// does not know a consumer's position in them, so the group's lag is a lower bound, or unknown if it has committed nothing.
#pragma once

#include <algorithm>
#include <cstdint>

#include "weir/admin/groups.h"

namespace weir::admin {

inline bool is_uncommitted(const GroupPartition& partition) {
  return !partition.committed && (!partition.end || partition.start != partition.end);
}

// Returns 0 if the committed offsets could not be read.
inline int64_t count_uncommitted(const Group& group) {
  if (!group.has_offsets) return 0;
  return std::ranges::count_if(group.partitions, [](const auto& entry) { return is_uncommitted(entry.second); });
}

}  // namespace weir::admin
