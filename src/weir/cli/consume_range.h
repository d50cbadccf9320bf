// Explains why the --from and --until options of `weir consume` select no records. Performs no I/O.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "weir/base/ids.h"
#include "weir/command/when.h"

namespace weir::cli {

// The offsets of one selected partition.
struct PartitionBounds {
  Offset start;                                // the log start offset
  Offset end;                                  // the end offset
  Offset until;                                // the offset at which --until stops
  TimestampMs until_timestamp = kNoTimestamp;  // of the record at `until`, if --until is a time
};

// Returns the reason for an empty selection, or nullopt if nothing was ever written and no bounds were given.
std::optional<std::string> explain_empty_range(const command::When& from, const std::optional<command::When>& until,
                                               const std::vector<PartitionBounds>& partitions);

// Returns a notice if --from names an offset that has been deleted from a partition.
std::optional<std::string> explain_deleted_start(const command::When& from, const std::vector<PartitionBounds>& partitions);

}  // namespace weir::cli
