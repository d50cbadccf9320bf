#include "weir/client/epoch_ends.h"

#include <fmt/format.h>

#include "weir/protocol/offset_for_leader_epoch.h"

namespace weir::client {

Task<Result<std::map<PartitionIndex, EpochEndOffset>>> find_epoch_ends(Cluster* cluster, TopicPtr topic,
                                                                       std::map<PartitionIndex, LeaderEpoch> epochs,
                                                                       Patience patience) {
  std::map<BrokerId, protocol::OffsetForLeaderEpochRequest> requests;
  for (const auto& [index, epoch] : epochs) {
    const Partition& partition = *topic->partition(index);
    if (partition.leader == kNoBroker)
      co_return fail(ErrorCode::kLeaderNotAvailable, fmt::format("{}-{} has no leader", topic->name, index));
    protocol::OffsetForLeaderEpochRequest& request = requests[partition.leader];
    request.replica_id = BrokerId(-1);
    if (request.topics.empty()) request.topics.emplace_back().topic = topic->name;
    request.topics.front().partitions.push_back({index, partition.leader_epoch, epoch});
  }
  std::map<PartitionIndex, EpochEndOffset> ends;
  for (const auto& [leader, request] : requests) {
    const Patience once = cluster->one_attempt(patience);
    WEIR_CO_TRY(const ConnectionPtr connection, co_await cluster->broker(leader, rpc::Lane::kQuick, once));
    WEIR_CO_TRY(const auto response, co_await connection->call(request, once));
    for (const auto& of_topic : response.topics) {
      for (const auto& row : of_topic.partitions) {
        if (row.error_code != ErrorCode::kNone)
          co_return fail(row.error_code, fmt::format("{}-{}: {}", topic->name, row.partition, weir::name_of(row.error_code)));
        if (epochs.contains(row.partition)) ends[row.partition] = {row.leader_epoch, row.end_offset};
      }
    }
  }
  if (ends.size() != epochs.size())
    co_return fail(ErrorCode::kMalformedFrame, "the response does not match the requested partitions");
  co_return ends;
}

}  // namespace weir::client
