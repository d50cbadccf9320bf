// A Fetch of another broker that keeps copies of what this one leads (replica id >= 0): Weir's or Apache Kafka's.
//
// It tells how far each copy reaches, which may commit records and change the in-sync set, and is given everything that is
// written here, committed or not. Where the copy is no prefix of this log it is told where the two part (KIP-595), and nothing
// else counts.
#pragma once

#include <optional>

#include "weir/protocol/fetch.h"
#include "weir/server/context.h"
#include "weir/server/fetch_session.h"

namespace weir::server {

struct FetchingReplica {
  BrokerId id;
  BrokerEpoch epoch = kNoBrokerEpoch;  // of its registration; none before Fetch 15
};

// nullopt: a consumer asks.
std::optional<FetchingReplica> fetching_replica(const protocol::FetchRequest& request, int16_t version);

// Notes what the replica says of its copy of `partition`: once for each request, not again while that waits.
// Returns where the logs part; nullopt: they agree. Errors: those of Partition::follower_fetched(), and kNotLeaderOrFollower (it
// was sent before that broker's last start).
Result<std::optional<storage::EpochEnd>> record_follower_fetch(const HandlerContext& context, const FetchingReplica& replica,
                                                               replication::Partition& partition, const FetchWish& position);

}  // namespace weir::server
