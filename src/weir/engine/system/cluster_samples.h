// Reads the system views that show the cluster, through the Kafka protocol.
#pragma once

#include <string>

#include "weir/admin/record_times.h"
#include "weir/engine/context.h"
#include "weir/engine/job_summary.h"
#include "weir/engine/system/sample.h"

namespace weir::engine {

// `view` is the qualified name. A node that does not respond makes the sample incomplete. Errors: those of admin::read_topics().
runtime::Task<Result<Sample>> sample_cluster(client::Cluster* cluster, admin::RecordTimes* times, std::string view);

// Asks the cluster for the replicas of the jobs' topics. They stay unknown if it does not respond soon.
Task<void> add_replica_counts(EngineContext* context, JobSummaries* summaries);

}  // namespace weir::engine
