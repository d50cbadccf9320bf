#include "weir/coordinator/share/services.h"

namespace weir::coordinator::share {

Result<replication::PartitionRef> find_led_partition(const ShareServices& services, const ShareKey& key) {
  replication::PartitionRef partition = services.partitions.find(key.topic, key.partition);
  if (partition) {
    WEIR_CHECK(partition->check_leader(kNoLeaderEpoch));
    return partition;
  }
  const metadata::Topic* const topic = services.metadata.image()->topic(key.topic);
  if (topic == nullptr) return fail(ErrorCode::kUnknownTopicId);
  const ErrorCode code = services.partitions.absence(key.topic, key.partition);
  const bool is_elsewhere = code == ErrorCode::kUnknownTopicOrPartition && topic->partition(key.partition) != nullptr;
  return fail(is_elsewhere ? ErrorCode::kNotLeaderOrFollower : code);
}

}  // namespace weir::coordinator::share
