// Lists the jobs and the sources with a connector, for SHOW JOBS, weir.jobs, GET /api/jobs and the metrics.
//
// Shard: runs on the engine's shard.
#pragma once

#include "weir/engine/job/deployment_status.h"

namespace weir::engine {

class Privileges;

// For DeploymentStatus::job_summaries(). `by_number` may have jobs without objects. `add_placement` gets the number, or 0 for a
// source.
std::vector<JobSummary> summarize_jobs(const DeploymentStatus& deployment, std::map<uint64_t, JobSummary> by_number,
                                       FunctionRef<void(uint64_t, JobSummary&)> add_placement);
// With replica counts. Omits the objects that the caller may not describe, and the jobs that have no others.
Task<JobSummaries> visible_jobs(EngineContext* context, CurrentStatus deployment, Privileges* privileges,
                                const auth::Caller* caller);

// The columns and rows of SHOW JOBS: those of weir.jobs without is_stale.
columnar::Schema job_columns();
ViewRows job_rows(const JobSummaries& summaries);

}  // namespace weir::engine
