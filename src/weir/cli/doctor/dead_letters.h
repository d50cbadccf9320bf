// The `weir doctor` check of the dead-letter topics of share groups.
#pragma once

#include <string>

#include "weir/cli/doctor/findings.h"

namespace weir::cli {

// `metrics` is one broker's response to GET /metrics. Omits what another broker has already reported. Performs no I/O.
void check_dead_letters(const std::string& metrics, Findings& findings);

}  // namespace weir::cli
