#include "weir/admin/replica_storage.h"

#include <utility>

#include "weir/codec/json_writer.h"
#include "weir/protocol/describe_log_dirs.h"

namespace weir::admin {
namespace {

ReplicaStorage storage_of(const protocol::DescribeLogDirsResponse::DescribeLogDirsPartition& row) {
  if (row.weir_tier_pending_bytes < 0) return {row.partition_size};
  return {row.partition_size, TierStatus{.bytes = row.weir_tier_bytes < 0 ? std::nullopt : std::optional(row.weir_tier_bytes),
                                         .pending_bytes = row.weir_tier_pending_bytes,
                                         .blocked_bytes = row.weir_tier_blocked_bytes,
                                         .write_rate = row.weir_tier_write_rate,
                                         .waiting = std::chrono::milliseconds(row.weir_tier_waiting_ms),
                                         .error = row.weir_tier_error.value_or(""),
                                         .read_error = row.weir_tier_read_error.value_or("")}};
}

Task<Result<std::vector<DirectoryStorage>>> read_storage(client::Cluster* cluster, BrokerId broker,
                                                         protocol::DescribeLogDirsRequest request, client::Patience patience) {
  protocol::DescribeLogDirsResponse response;
  WEIR_CO_CHECK(co_await call_broker(cluster, broker, {request, response}, patience));
  if (response.error_code != ErrorCode::kNone) co_return fail(response.error_code);
  std::vector<DirectoryStorage> directories;
  for (const auto& dir : response.results) {
    directories.push_back(
        {{dir.log_dir, dir.error_code != ErrorCode::kNone, 0, dir.total_bytes, dir.usable_bytes, dir.is_cordoned}});
    for (const auto& topic : dir.topics) {
      for (const auto& row : topic.partitions) {
        if (row.is_future_key) continue;
        ReplicaStorage& replica = directories.back().replicas[{topic.name, row.partition_index}] = storage_of(row);
        for (const auto& hold : row.weir_holds) {
          replica.holds.push_back({hold.reader, hold.next_offset, hold.is_unknown, hold.held_bytes, hold.remaining_ms,
                                   hold.remaining_bytes, hold.lost_records, hold.last_loss});
        }
      }
    }
  }
  co_return directories;
}

}  // namespace

void RetentionHold::write(codec::JsonWriter& json) const {
  const auto known = [](int64_t value) { return value < 0 ? std::nullopt : std::optional(value); };
  json.begin_object().field("reader", reader).field("offset", known(next.value())).field("is_unknown", is_unknown);
  json.field("held_bytes", held_bytes)
      .field("remaining_ms", known(remaining_ms))
      .field("remaining_bytes", known(remaining_bytes));
  json.field("lost_records", lost_records).field("last_loss", last_loss.empty() ? std::nullopt : std::optional(last_loss));
  json.end_object();
}

std::optional<int64_t> ReplicaStorage::retained_bytes() const {
  if (!tier) return local_bytes;
  if (!tier->bytes) return std::nullopt;
  return *tier->bytes + tier->pending_bytes;
}

Task<Result<std::vector<DirectoryStorage>>> read_broker_storage(client::Cluster* cluster, BrokerId broker) {
  protocol::DescribeLogDirsRequest request;
  request.topics.reset();
  return read_storage(cluster, broker, std::move(request), within(*cluster));
}

Task<TopicStorage> read_topic_storage(client::Cluster* cluster, client::TopicPtr topic, client::Patience patience) {
  std::map<BrokerId, std::vector<PartitionIndex>> by_leader;
  for (const client::Partition& partition : topic->partitions) {
    if (partition.leader != kNoBroker) by_leader[partition.leader].push_back(partition.index);
  }
  TopicStorage storage;
  for (const auto& [leader, partitions] : by_leader) {
    protocol::DescribeLogDirsRequest request;
    request.topics.emplace().push_back({topic->name, partitions});
    const auto directories = co_await read_storage(cluster, leader, std::move(request), patience);
    if (!directories) {
      storage.error = directories.error();
      continue;
    }
    for (const DirectoryStorage& directory : *directories) {
      for (const auto& [key, replica] : directory.replicas) storage.leaders[key.index] = replica;
    }
  }
  co_return storage;
}

}  // namespace weir::admin
