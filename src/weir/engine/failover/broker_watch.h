// Notices the brokers that leave the cluster's metadata. A machine that freezes or loses power does not close its connections, so
// without this the requests of sources and sinks would wait for their timeout, long after a new leader was elected.
#pragma once

#include "weir/client/cluster.h"
#include "weir/streams/source/topic_readers.h"

namespace weir::engine {

// Calls Cluster::drop_broker() for each such broker, and tells `readers` how long producers may need to find the new leaders.
runtime::Task<void> watch_brokers(client::Cluster* cluster, streams::TopicReaders* readers, runtime::StopToken stop);

}  // namespace weir::engine
