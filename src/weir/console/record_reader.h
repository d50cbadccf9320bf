// Reads single records back: those that caused a firing.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "weir/client/cluster.h"

namespace weir::console {

using RecordPosition = std::pair<PartitionIndex, Offset>;

// The values of those that are still there, as far as they come within `within`. `cluster` outlives the call.
runtime::Task<std::map<RecordPosition, std::optional<std::string>>> read_records(client::Cluster& cluster, std::string topic,
                                                                                 std::vector<RecordPosition> places,
                                                                                 Duration within);

}  // namespace weir::console
