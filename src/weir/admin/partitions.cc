#include "weir/admin/partitions.h"

#include <algorithm>
#include <utility>

#include "weir/protocol/list_offsets.h"
#include "weir/runtime/task_group.h"

namespace weir::admin {
namespace {

// A broker that hangs costs two attempts: the first closes its connection, and the second fails to open another.
constexpr Duration kContactTimeouts[] = {1s, 1s, 2s, 2s};

Task<void> read_offsets_at(client::Cluster* cluster, BrokerId leader, protocol::ListOffsetsRequest request,
                           PartitionOffsets* found) {
  request.replica_id = kNoBroker;
  request.timeout_ms = static_cast<int32_t>((kRequestTimeout - 500ms) / 1ms);  // for tiered storage
  protocol::ListOffsetsResponse response;
  const Result<void> done = co_await call_broker(cluster, leader, {request, response}, within(*cluster));
  if (!done) co_return;
  for (const auto& topic : response.topics) {
    for (const auto& row : topic.partitions) {
      if (row.error_code == ErrorCode::kNone)
        (*found)[{topic.name, row.partition_index}] = {row.partition_index, row.offset, row.timestamp, row.leader_epoch};
    }
  }
}

}  // namespace

client::Patience within(client::Cluster& cluster, Duration timeout) {
  return {Deadline::at(cluster.environment().executor.now() + timeout), {}};
}

std::string reason_of(const Error& error) { return error.message().empty() ? error.describe() : error.message(); }

Task<Result<void>> call_broker(client::Cluster* cluster, BrokerId broker, rpc::Call call, client::Patience patience,
                               int16_t version_max) {
  WEIR_CO_TRY(const client::ConnectionPtr connection, co_await cluster->broker(broker, rpc::Lane::kQuick, patience));
  co_return co_await connection->call(call, patience, version_max);
}

Task<Result<std::vector<client::TopicPtr>>> read_topics(client::Cluster* cluster) {
  Result<std::vector<client::TopicPtr>> none;
  for (const Duration timeout : kContactTimeouts) {
    none = co_await cluster->refresh({}, within(*cluster, timeout));
    if (none) co_return co_await cluster->all_topics(within(*cluster));
    if (none.error().code() != ErrorCode::kDeadlineExceeded) break;
  }
  co_return none;
}

Task<PartitionOffsets> read_offsets(client::Cluster* cluster, const std::vector<client::TopicPtr>* topics,
                                    OffsetQueries queries) {
  std::map<BrokerId, protocol::ListOffsetsRequest> requests;
  for (const auto& [key, timestamp] : queries) {
    const client::Partition* const partition = find_partition(*topics, key);
    if (partition == nullptr || partition->leader == kNoBroker) continue;
    auto& asked = requests[partition->leader].topics;
    if (asked.empty() || asked.back().name != key.topic) asked.emplace_back().name = key.topic;
    asked.back().partitions.push_back({.partition_index = key.index, .timestamp = timestamp});
  }
  PartitionOffsets found;
  runtime::TaskGroup tasks(cluster->environment().executor);
  for (auto& [leader, request] : requests) tasks.spawn(&read_offsets_at, cluster, leader, std::move(request), &found);
  (void)co_await tasks.join();
  co_return found;
}

OffsetQueries query_all(const std::vector<client::TopicPtr>& topics, int64_t timestamp) {
  OffsetQueries queries;
  for (const client::TopicPtr& topic : topics) {
    for (const client::Partition& partition : topic->partitions) queries[{topic->name, partition.index}] = timestamp;
  }
  return queries;
}

const client::Topic* find_topic(const std::vector<client::TopicPtr>& topics, std::string_view name) {
  const auto found =
      std::ranges::lower_bound(topics, name, {}, [](const client::TopicPtr& topic) { return std::string_view(topic->name); });
  return found == topics.end() || (*found)->name != name ? nullptr : found->get();
}

const client::Partition* find_partition(const std::vector<client::TopicPtr>& topics, const PartitionKey& key) {
  const client::Topic* const topic = find_topic(topics, key.topic);
  return topic == nullptr ? nullptr : topic->partition(key.index);
}

}  // namespace weir::admin
