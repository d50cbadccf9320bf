// Reports the watermarks of an object's sources, and what the firings of an alert wait for. Performs no I/O.
#pragma once

#include <string>
#include <vector>

#include "weir/alert/firing/firing.h"
#include "weir/alert/firing/firing_filter.h"
#include "weir/engine/job/deployment_status.h"

namespace weir::engine {

// The columns of SHOW WATERMARKS: those of weir.watermarks without is_stale.
columnar::Schema watermark_columns();
// Appends one row for each source of the object `name`.
void add_watermark_rows(const std::string& name, const streams::JobStatus& status, ViewRows& rows);

// Sets Firing::wait if the firing waits. `status` is that of its alert; no source is named unless `shows_sources`.
void explain_wait(alert::Firing& firing, const streams::JobStatus& status, bool shows_sources);
// The firings of a loaded alert, with their waits. Includes the entry for its waiting input if `filter` names that kind.
std::vector<alert::Firing> listed_firings(const DeploymentStatus& deployment, const std::string& alert, size_t limit,
                                          const alert::FiringFilter& filter, bool shows_sources);

// The columns and rows of SHOW WAITING FIRINGS.
columnar::Schema waiting_firing_columns();
void add_waiting_firing_row(const alert::Firing& firing, ViewRows& rows);

}  // namespace weir::engine
