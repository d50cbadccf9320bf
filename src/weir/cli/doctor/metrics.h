// The `weir doctor` checks of a broker's log directories, of the dead-letter topics of share groups, and of SQL objects that the
// user may not describe. They read metrics, because the Kafka protocol has no such fields.
#pragma once

#include <set>
#include <string>

#include "weir/base/error.h"
#include "weir/cli/doctor/findings.h"

namespace weir::cli {

// `metrics` is the response of GET /metrics. Performs no I/O.
void check_log_directories(const std::string& subject, const Result<std::string>& metrics, Findings& findings);

// `metrics` is one broker's response to GET /metrics. Omits what another broker has already reported. Performs no I/O.
void check_dead_letters(const std::string& metrics, Findings& findings);

// Adds the errors that `metrics` has for other objects than those of `listed`. Performs no I/O.
void check_unlisted_objects(const std::string& metrics, const std::set<std::string>& listed, Findings& findings);

}  // namespace weir::cli
