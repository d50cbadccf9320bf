// Reads individual records by offset, such as those that caused a firing.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "weir/client/cluster.h"

namespace weir::console {

using RecordPosition = std::pair<PartitionIndex, Offset>;

// Returns the values of the records that still exist and arrive within the time limit. A value with a schema registry's
// prefix is JSON if it can be decoded. `cluster` must outlive the call.
runtime::Task<std::map<RecordPosition, std::optional<std::string>>> read_records(client::Cluster& cluster, std::string topic,
                                                                                 std::vector<RecordPosition> positions,
                                                                                 Duration timeout);

}  // namespace weir::console
