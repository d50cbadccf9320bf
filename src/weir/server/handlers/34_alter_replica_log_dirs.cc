// AlterReplicaLogDirs 1-2: moves replicas to other log directories of this broker, in the background. DescribeLogDirs shows the
// progress.
// - A later destination replaces an earlier one, also within a request. Naming the current directory cancels a move.
// - For a replica that is not on this broker: REPLICA_NOT_AVAILABLE, or UNKNOWN_TOPIC_OR_PARTITION if the partition does not
//   exist. The directory is still used if the replica is created later.
// - INVALID_REPLICA_ASSIGNMENT for a cordoned directory.
// - LOG_DIR_NOT_FOUND; KAFKA_STORAGE_ERROR for an offline directory; INVALID_TOPIC_EXCEPTION if the topic name is too long for
//   the directory name of the future replica.
#include <map>

#include "weir/protocol/alter_replica_log_dirs.h"
#include "weir/server/handlers/handlers.h"

namespace weir::server {

Task<protocol::AlterReplicaLogDirsResponse> alter_replica_log_dirs(HandlerContext& context,
                                                                   const protocol::AlterReplicaLogDirsRequest& request) {
  std::map<std::string, std::map<PartitionIndex, std::string_view>> targets;
  for (const auto& directory : request.dirs) {
    for (const auto& topic : directory.topics) {
      for (const PartitionIndex partition : topic.partitions) targets[topic.name][partition] = directory.path;
    }
  }
  protocol::AlterReplicaLogDirsResponse response;
  for (const auto& [name, partitions] : targets) {
    auto& topic = response.results.emplace_back();
    topic.topic_name = name;
    const metadata::Topic* described = context.image().topic(std::string_view(name));
    for (const auto& [index, path] : partitions) {
      const Result<void> begun = context.services().partitions.moves().move({name, index}, path);
      ErrorCode error = begun ? ErrorCode::kNone : begun.error().code();
      const bool is_elsewhere = described != nullptr && described->partition(index) != nullptr;
      if (error == ErrorCode::kNotLeaderOrFollower || (error == ErrorCode::kUnknownTopicOrPartition && is_elsewhere)) {
        error = ErrorCode::kReplicaNotAvailable;
      }
      topic.partitions.push_back({.partition_index = index, .error_code = error});
    }
  }
  co_return response;
}

}  // namespace weir::server
