// Collects the offsets of consumer groups and topics for the retention check of `weir doctor` (retention.h).
//
// Errors: none; what cannot be checked becomes a warning.
#pragma once

#include <vector>

#include "weir/cli/doctor/retention.h"
#include "weir/command/client_command.h"

namespace weir::cli {

// Checks all consumer groups, and the `views` that check_cluster_views() has found.
runtime::Task<Findings> check_cluster_retention(command::ClientContext* context, std::vector<client::TopicPtr> topics,
                                                std::vector<TopicReader> views);

}  // namespace weir::cli
