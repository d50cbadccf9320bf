// Fetch requests from followers (replica ID >= 0), which may be Weir or Apache Kafka brokers.
//
// The fetch offset reports the follower's progress, which may advance the high watermark and change the ISR. A follower also
// receives uncommitted records. If its log is not a prefix of the leader's, it receives the diverging epoch instead (KIP-595),
// and its progress is ignored.
#pragma once

#include <optional>

#include "weir/protocol/fetch.h"
#include "weir/server/context.h"
#include "weir/server/fetch_session.h"

namespace weir::server {

struct FetchingReplica {
  BrokerId id;
  BrokerEpoch epoch = kNoBrokerEpoch;  // epoch of the follower's registration; sent in Fetch version 15 and later
};

// Returns nullopt for a consumer.
std::optional<FetchingReplica> fetching_replica(const protocol::FetchRequest& request, int16_t version);

// Records the follower's position in `partition`. Call it once per request, not again while the request waits. Returns the
// diverging epoch, or nullopt if the logs agree. Errors: kNotLeaderOrFollower for a stale broker epoch, or any error from the
// partition.
Result<std::optional<storage::EpochEnd>> record_follower_fetch(const HandlerContext& context, const FetchingReplica& replica,
                                                               replication::Partition& partition, const FetchWish& position);

}  // namespace weir::server
