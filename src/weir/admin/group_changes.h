// Plans and applies changes to the offsets of a group of any type.
#pragma once

#include <cstdint>
#include <string>

#include "weir/admin/groups.h"

namespace weir::admin {

struct ResetTarget {
  enum class Kind : uint8_t { kEarliest, kLatest, kTime, kOffset, kShift };
  Kind kind = Kind::kLatest;
  int64_t value = 0;  // milliseconds since 1970, an offset, or a number of records
};

// Returns the new offset, limited to the range of the log. `at_time` is the first offset at or after a kTime target, or
// kNoOffset. Errors: kInvalidArgument if there is no committed offset to shift. Performs no I/O.
Result<Offset> reset_offset(ResetTarget target, const PartitionKey& key, const GroupPartition& partition, Offset at_time);

// Deletes the offsets in all partitions of a topic. Errors: kNotFound if there is none; those of the coordinator.
Task<Result<void>> delete_offsets(client::Cluster* cluster, const Group* group, std::string topic);

}  // namespace weir::admin
