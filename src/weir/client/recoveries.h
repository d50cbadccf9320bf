// Reads and stores the records of recoveries (protocol/weir/recovery_state.h).
#pragma once

#include "weir/client/cluster.h"
#include "weir/protocol/weir/recovery_state.h"

namespace weir::client {

// Empty on Apache Kafka and on earlier releases. Requires DescribeConfigs on the cluster.
Task<Result<Recoveries>> read_recoveries(Cluster& cluster, Patience patience);
// Stores all entries or none, and retries transient errors. Requires AlterConfigs on the cluster.
// Errors: also kInvalidConfig from Apache Kafka or an earlier release.
Task<Result<void>> store_recovery_entries(Cluster& cluster, TextMap entries, Patience patience);

}  // namespace weir::client
