// The `weir doctor` check of tiered storage: failed or slow transfers, and how long the disks last without uploads.
#pragma once

#include <map>

#include "weir/admin/findings.h"
#include "weir/admin/partitions.h"

namespace weir::admin {

// `brokers` has the options of each reachable broker. Sends no request to Apache Kafka.
Task<Findings> check_tiered_storage(client::Cluster* cluster, std::map<BrokerId, Options> brokers);

}  // namespace weir::admin
