// Reads the system views that show the cluster, through the Kafka protocol.
#pragma once

#include <string>

#include "weir/admin/record_times.h"
#include "weir/engine/system/sample.h"

namespace weir::engine {

// `view` is the qualified name. A node that does not respond makes the sample incomplete. Errors: those of admin::read_topics().
runtime::Task<Result<Sample>> sample_cluster(client::Cluster* cluster, admin::RecordTimes* times, std::string view);

}  // namespace weir::engine
