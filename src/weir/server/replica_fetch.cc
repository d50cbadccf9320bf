#include "weir/server/replica_fetch.h"

namespace weir::server {
namespace {

constexpr int16_t kFirstVersionWithReplicaState = 15;

}  // namespace

std::optional<FetchingReplica> fetching_replica(const protocol::FetchRequest& request, int16_t version) {
  FetchingReplica replica{request.replica_id};
  if (version >= kFirstVersionWithReplicaState) replica = {request.replica_state.replica_id, request.replica_state.replica_epoch};
  if (replica.id < BrokerId(0)) return std::nullopt;
  return replica;
}

Result<std::optional<storage::EpochEnd>> record_follower_fetch(const HandlerContext& context, const FetchingReplica& replica,
                                                               replication::Partition& partition, const FetchWish& position) {
  const metadata::Broker* broker = context.image().broker(replica.id);
  if (broker != nullptr && replica.epoch != kNoBrokerEpoch && replica.epoch < broker->epoch) {
    return fail(ErrorCode::kNotLeaderOrFollower, "the fetch has a stale broker epoch");
  }
  return partition.on_follower_fetch({.broker = replica.id,
                                      .broker_epoch = replica.epoch,
                                      .offset = position.fetch_offset,
                                      .last_fetched_epoch = position.last_fetched_epoch,
                                      .log_start = position.log_start_offset});
}

}  // namespace weir::server
