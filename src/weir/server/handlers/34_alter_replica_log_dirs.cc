// AlterReplicaLogDirs 1-2: moves partitions into other log directories of this broker, in the background. DescribeLogDirs shows
// how far they are.
//   A later wish replaces an earlier one, also within a request; the directory where a partition lies calls its move off.
//   What is not here: REPLICA_NOT_AVAILABLE, or UNKNOWN_TOPIC_OR_PARTITION where the cluster has no such partition; its directory
//   is chosen all the same for when it is created. LOG_DIR_NOT_FOUND. A directory that is offline: KAFKA_STORAGE_ERROR. A topic
//   whose name leaves no room for that of the copy: INVALID_TOPIC_EXCEPTION.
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
