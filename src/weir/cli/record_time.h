// Warns about record timestamps that are past a topic's retention or appear to use the wrong unit.
//
// Owner: the command that sends the records.
//
// Shard: confined to a single shard.
#pragma once

#include <optional>
#include <string>

#include "weir/admin/findings.h"
#include "weir/cli/cluster_command.h"

namespace weir::cli {

// Returns a warning if the record is already older than `retention_ms`, or if its timestamp seems to be in another unit. In the
// second case, the warning suggests a corrected value. Performs no I/O.
std::optional<std::string> timestamp_warning(TimestampMs timestamp, TimestampMs now, std::optional<int64_t> retention_ms);

// time_retention_ms returns a topic's retention by record timestamp, or nullopt if none applies. Performs no I/O.
std::optional<int64_t> time_retention_ms(const admin::Options& options);
// Fetches the topic's configuration and returns time_retention_ms, or nullopt if the request fails.
Task<std::optional<int64_t>> fetch_retention_ms(ClientContext& context, std::string topic);

}  // namespace weir::cli
