// Times that records bring along, looked at before the broker takes them.
//
// Owner    the command that sends the records.
// Shard    one.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "weir/command/client_command.h"

namespace weir::cli {

using command::ClientContext;
using runtime::Task;

// What is odd about a record's time in a topic that keeps records for `retention_ms`: it goes at once, or counts in another unit.
// With the nearest reading. None when nothing is. Pure.
std::optional<std::string> timestamp_warning(TimestampMs timestamp, TimestampMs now, std::optional<int64_t> retention_ms);

// How long a topic with these options keeps records, by their own time. None: for ever. Pure.
using TopicOptions = std::map<std::string, std::string, std::less<>>;
std::optional<int64_t> time_retention_ms(const TopicOptions& options);
// The same, asked. None also when nobody can tell.
Task<std::optional<int64_t>> fetch_retention_ms(ClientContext& context, std::string topic);

}  // namespace weir::cli
