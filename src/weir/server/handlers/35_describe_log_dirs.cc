// DescribeLogDirs 1-5: the log directories of this broker, what each partition takes there, and the space on the disk.
//   A partition that moves into another directory is listed there too, as a future replica with its lag. Null topics: all. A directory that failed: KAFKA_STORAGE_ERROR. 4+ total and usable bytes. 5+ whether it is cordoned.
#include <algorithm>
#include <map>
#include <set>

#include "weir/protocol/describe_log_dirs.h"
#include "weir/replication/retention_holds.h"
#include "weir/server/handlers/handlers.h"

namespace weir::server {
namespace {

using protocol::DescribeLogDirsRequest;
using protocol::DescribeLogDirsResponse;
using TopicRow = DescribeLogDirsResponse::DescribeLogDirsTopic;
using PartitionRow = DescribeLogDirsResponse::DescribeLogDirsPartition;

std::optional<std::set<storage::TopicPartition>> wanted_partitions(const DescribeLogDirsRequest& request) {
  if (!request.topics) return std::nullopt;
  std::set<storage::TopicPartition> wanted;
  for (const auto& topic : *request.topics) {
    for (const PartitionIndex partition : topic.partitions) wanted.insert({topic.topic, partition});
  }
  return wanted;
}

// As this broker told the controllers.
std::vector<Uuid> cordoned_directories(HandlerContext& context) {
  const metadata::Broker* const self = context.image().broker(context.services().options.node_id);
  return self == nullptr ? std::vector<Uuid>() : self->cordoned_log_dirs.value_or(std::vector<Uuid>());
}

// Of each directory, by topic.
using Rows = std::vector<std::map<std::string, TopicRow>>;

PartitionRow& add_row(std::map<std::string, TopicRow>& directory, const storage::TopicPartition& partition) {
  TopicRow& topic = directory[partition.topic];
  topic.name = partition.topic;
  PartitionRow& row = topic.partitions.emplace_back();
  row.partition_index = partition.partition;
  return row;
}

void add_tier_status(const replication::RemoteStatus& status, PartitionRow& row) {
  row.weir_tier_pending_bytes = status.pending_bytes;
  row.weir_tier_bytes = status.tiered_bytes;
  row.weir_tier_waiting_ms = status.waiting / 1ms;
  row.weir_tier_blocked_bytes = status.blocked_bytes;
  row.weir_tier_write_rate = status.write_rate;
  if (!status.error.empty()) row.weir_tier_error = status.error;
  if (!status.read_error.empty()) row.weir_tier_read_error = status.read_error;
}

void add_hold_status(const replication::HoldStatus& status, TimestampMs now, PartitionRow& row) {
  const storage::ReaderHold& hold = status.hold;
  row.weir_holds.push_back({.reader = status.reader.name,
                            .next_offset = status.reader.next,
                            .is_unknown = status.reader.is_unknown,
                            .held_bytes = hold.bytes,
                            .remaining_ms = hold.ends_ms == kNoTimestamp ? -1 : std::max<int64_t>(hold.ends_ms - now, 0),
                            .remaining_bytes = hold.remaining_bytes,
                            .lost_records = status.lost_records,
                            .last_loss = status.last_loss});
}

// Partitions on their way into a directory, with what their copy lacks; one whose turn has not come lacks everything.
void add_moves(Services& services, const std::optional<std::set<storage::TopicPartition>>& wanted, Rows& rows) {
  for (const auto& [partition, directory] : services.partitions.moves().targets()) {
    const storage::Log* log = services.logs.find(partition.topic, partition.partition);
    if (log == nullptr || (wanted && !wanted->contains(partition))) continue;
    if (services.logs.directory_of(partition.topic, partition.partition) == directory) continue;
    const storage::Log* copy = services.logs.copy_of(partition, directory);
    PartitionRow& row = add_row(rows[directory], partition);
    row.partition_size = copy == nullptr ? 0 : copy->size_bytes();
    row.offset_lag = log->end_offset() - (copy == nullptr ? Offset(0) : copy->end_offset());
    row.is_future_key = true;
  }
}

}  // namespace

Task<DescribeLogDirsResponse> describe_log_dirs(HandlerContext& context, const DescribeLogDirsRequest& request) {
  Services& services = context.services();
  DescribeLogDirsResponse response;
  const std::vector<storage::DirectoryInfo> directories = services.logs.directories();
  const auto wanted = wanted_partitions(request);
  Rows by_directory(directories.size());
  services.partitions.for_each([&](const replication::Partition& partition) {
    if (wanted && !wanted->contains(partition.name())) return;
    const size_t directory = services.logs.directory_of(partition.name().topic, partition.name().partition);
    PartitionRow& row = add_row(by_directory[directory], partition.name());
    row.partition_size = partition.log().size_bytes();
    if (partition.remote() != nullptr) add_tier_status(partition.remote()->status(), row);
    for (const replication::HoldStatus& hold : services.partitions.holds().status(partition))
      add_hold_status(hold, context.wall_ms(), row);
  });
  add_moves(services, wanted, by_directory);
  const std::vector<Uuid> cordoned = cordoned_directories(context);
  for (size_t i = 0; i < directories.size(); ++i) {
    auto& result = response.results.emplace_back();
    result.log_dir = directories[i].path;
    result.is_cordoned = std::ranges::count(cordoned, directories[i].id) > 0;
    if (directories[i].failure) {
      result.error_code = ErrorCode::kKafkaStorageError;
      continue;
    }
    for (auto& [name, topic] : by_directory[i]) result.topics.push_back(std::move(topic));
    const Result<runtime::DiskSpace> space = co_await services.environment.disk.space(directories[i].path);
    if (space) {
      result.total_bytes = static_cast<int64_t>(space->total_bytes);
      result.usable_bytes = static_cast<int64_t>(space->usable_bytes);
    }
  }
  co_return response;
}

}  // namespace weir::server
