// Lists the jobs and the sources with a connector, for SHOW JOBS, weir.jobs, GET /api/jobs and the metrics.
//
// Shard: runs on the engine's shard.
#pragma once

#include "weir/engine/job/job_manager.h"
#include "weir/engine/job_summary.h"
#include "weir/engine/system/sample.h"

namespace weir::engine {

class Privileges;

// Jobs come by number, then sources. The replica counts are unknown.
JobSummaries summarize_jobs(const EngineContext& context, const JobManager& jobs);
// Asks the cluster for the replicas of the jobs' topics. They stay unknown if it does not respond soon.
Task<void> add_replica_counts(EngineContext* context, JobSummaries* summaries);
// With replica counts. Omits the objects that the caller may not describe, and the jobs that have no others.
Task<JobSummaries> visible_jobs(EngineContext* context, const JobManager* jobs, Privileges* privileges,
                                const auth::Caller* caller);

// The rows of weir.jobs.
Sample sample_jobs(const JobSummaries& summaries);
// The columns and rows of SHOW JOBS: those of weir.jobs without is_stale.
columnar::Schema job_columns();
ViewRows job_rows(const JobSummaries& summaries);

}  // namespace weir::engine
