#include "weir/admin/elections.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include "weir/protocol/list_offsets.h"
#include "weir/runtime/task_group.h"

namespace weir::admin {
namespace {

constexpr BrokerId kDebugReplicaId{-2};  // followers respond to it too

using LogEndRow = protocol::ListOffsetsResponse::ListOffsetsPartitionResponse;
using LogEndRows = std::map<std::pair<PartitionKey, BrokerId>, LogEndRow>;

Task<void> read_log_ends(client::Cluster* cluster, BrokerId broker, protocol::ListOffsetsRequest request, LogEndRows* rows) {
  request.replica_id = kDebugReplicaId;
  protocol::ListOffsetsResponse response;
  const Result<void> done = co_await call_broker(cluster, broker, {request, response}, within(*cluster));
  if (!done) co_return;
  for (const auto& topic : response.topics) {
    for (const LogEndRow& row : topic.partitions) (*rows)[{{topic.name, row.partition_index}, broker}] = row;
  }
}

void apply_log_end(ReplicaLog& replica, const LogEndRow& row, LeaderEpoch current) {
  if (row.error_code == ErrorCode::kKafkaStorageError) replica.state = ReplicaState::kUnavailable;
  if (row.error_code != ErrorCode::kNone) return;
  replica.state = ReplicaState::kAvailable;
  replica.end = row.offset;
  // Other brokers return the current epoch, which has no leader and therefore no records.
  if (row.leader_epoch < current) replica.last_epoch = row.leader_epoch;
}

}  // namespace

std::vector<ReplicaLog> rank_replicas(const LeaderlessPartition& partition) {
  const auto lacks_epoch = [](const ReplicaLog& one) { return one.end > Offset(0) && one.last_epoch == kNoLeaderEpoch; };
  const bool has_epochs = std::ranges::none_of(partition.replicas, lacks_epoch);
  const auto rank = [&](const ReplicaLog& one) {
    const auto from_last = partition.replicas.end() - std::ranges::find(partition.replicas, one.broker, &ReplicaLog::broker);
    return std::tuple(one.state == ReplicaState::kAvailable, has_epochs ? one.last_epoch : kNoLeaderEpoch, one.end, from_last);
  };
  std::vector<ReplicaLog> ranked = partition.replicas;
  std::ranges::sort(ranked, [&](const ReplicaLog& a, const ReplicaLog& b) { return rank(a) > rank(b); });
  return ranked;
}

const ReplicaLog* best_replica(const LeaderlessPartition& partition) {
  if (partition.replicas.empty() || std::ranges::count(partition.replicas, ReplicaState::kUnknown, &ReplicaLog::state) > 0)
    return nullptr;
  const auto best = std::ranges::find(partition.replicas, rank_replicas(partition).front());
  return best->state == ReplicaState::kAvailable ? &*best : nullptr;
}

Task<Result<std::vector<LeaderlessPartition>>> read_leaderless_partitions(client::Cluster* cluster,
                                                                          std::vector<client::TopicPtr> topics) {
  const std::vector<client::Broker> live = cluster->brokers();
  std::vector<LeaderlessPartition> found;
  std::vector<LeaderEpoch> epochs;
  std::map<BrokerId, protocol::ListOffsetsRequest> requests;
  for (const client::TopicPtr& topic : topics) {
    for (const client::Partition& partition : topic->partitions) {
      if (partition.leader != kNoBroker) continue;
      found.push_back({{topic->name, partition.index}, {}});
      epochs.push_back(partition.leader_epoch);
      for (const BrokerId id : partition.replicas) {
        const bool is_live =
            std::ranges::count(live, id, &client::Broker::id) > 0 && std::ranges::count(partition.offline, id) == 0;
        found.back().replicas.push_back({id, is_live ? ReplicaState::kUnknown : ReplicaState::kUnavailable});
        if (!is_live) continue;
        auto& asked = requests[id].topics;
        if (asked.empty() || asked.back().name != topic->name) asked.emplace_back().name = topic->name;
        asked.back().partitions.push_back(
            {.partition_index = partition.index, .current_leader_epoch = partition.leader_epoch, .timestamp = client::kLatest});
      }
    }
  }
  LogEndRows rows;
  runtime::TaskGroup tasks(cluster->environment().executor);
  for (auto& [broker, request] : requests) tasks.spawn(&read_log_ends, cluster, broker, std::move(request), &rows);
  (void)co_await tasks.join();
  for (size_t i = 0; i < found.size(); ++i) {
    for (ReplicaLog& replica : found[i].replicas) {
      const auto row = rows.find({found[i].key, replica.broker});
      if (row == rows.end()) continue;
      if (row->second.error_code == ErrorCode::kTopicAuthorizationFailed)
        co_return fail(Error(row->second.error_code).about(ErrorResource::kTopic, found[i].key.topic));
      apply_log_end(replica, row->second, epochs[i]);
    }
  }
  co_return found;
}

}  // namespace weir::admin
