// The `weir doctor` check of a broker's log directories. It reads metrics, because the Kafka protocol has no such fields.
#pragma once

#include <string>

#include "weir/base/error.h"
#include "weir/cli/doctor/findings.h"

namespace weir::cli {

// `metrics` is the response of GET /metrics. Performs no I/O.
void check_log_directories(const std::string& subject, const Result<std::string>& metrics, Findings& findings);

}  // namespace weir::cli
