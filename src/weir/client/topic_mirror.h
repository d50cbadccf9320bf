// Finds out whether a topic is a read-only copy. It needs only DescribeConfigs on the topic.
#pragma once

#include "weir/client/cluster.h"

namespace weir::client {

// The name of the mirror, or "" if the topic is writable. Errors: those of the broker and of Cluster.
Task<Result<std::string>> mirror_of_topic(Cluster& cluster, std::string topic, Patience patience);

}  // namespace weir::client
