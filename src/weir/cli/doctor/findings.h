// The checks that only `weir doctor` makes, and the names of those that it shares with the console. Performs no I/O.
#pragma once

#include <string>
#include <string_view>

#include "weir/admin/findings.h"
#include "weir/command/broker_probe.h"

namespace weir::cli {

using admin::Finding;
using admin::Findings;
using admin::is_disk_full;
using admin::Options;
using admin::options_of;
using admin::options_to_check;
using admin::Severity;
using command::ProcessLimits;

// The youngest timestamp of a topic; `options` are the topic's.
void check_timestamp(std::string_view topic, TimestampMs youngest, TimestampMs now, const Options& options, Findings& findings);

void check_process(std::string about, const ProcessLimits& limits, Findings& findings);

}  // namespace weir::cli
