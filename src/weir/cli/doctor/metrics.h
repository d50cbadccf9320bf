// The `weir doctor` checks of a broker's log directories and of the dead-letter topics of share groups. They read metrics,
// because the Kafka protocol has no such fields.
#pragma once

#include <string>

#include "weir/base/error.h"
#include "weir/cli/doctor/findings.h"

namespace weir::cli {

// `metrics` is the response of GET /metrics. Performs no I/O.
void check_log_directories(const std::string& subject, const Result<std::string>& metrics, Findings& findings);

// `metrics` is one broker's response to GET /metrics. Omits what another broker has already reported. Performs no I/O.
void check_dead_letters(const std::string& metrics, Findings& findings);

}  // namespace weir::cli
