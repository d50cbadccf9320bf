#include "weir/metadata/controller/assignments.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "weir/metadata/controller/placement.h"
#include "weir/metadata/metadata_version.h"

namespace weir::metadata {
namespace {

std::unexpected<Error> bad_assignment(std::string message) {
  return fail(ErrorCode::kInvalidReplicaAssignment, std::move(message));
}

bool may_join_isr(const MetadataImage& image, BrokerId id) {
  const Broker* broker = image.broker(id);
  return broker != nullptr && !broker->fenced && !broker->in_controlled_shutdown;
}

}  // namespace

Result<void> check_assignment(const MetadataImage& image, const std::vector<BrokerId>& replicas,
                              std::optional<size_t> replication_factor) {
  if (replicas.empty()) return bad_assignment("the replica assignment contains an empty replica list");
  std::set<BrokerId> seen;
  for (const BrokerId id : replicas) {
    if (image.broker(id) == nullptr)
      return bad_assignment(fmt::format("the replica assignment includes broker {}, which is not registered", id));
    if (!seen.insert(id).second) return bad_assignment(fmt::format("the replica assignment includes broker {} more than once for one partition", id));
  }
  if (replication_factor && replicas.size() != *replication_factor) {
    return bad_assignment(
        fmt::format("the replica assignment has a partition with {} replicas, but other partitions have {}", replicas.size(), *replication_factor));
  }
  return {};
}

Result<protocol::PartitionRecord> new_partition(const ControllerContext& context, Uuid topic, PartitionIndex index,
                                                const std::vector<BrokerId>& replicas) {
  const MetadataImage& image = context.image;
  protocol::PartitionRecord record;
  record.partition_id = index;
  record.topic_id = topic;
  record.replicas = replicas;
  for (const BrokerId id : replicas) {
    if (has_directories(image.feature_level("metadata.version"))) record.directories.push_back(default_directory(image, id));
    if (may_join_isr(image, id)) record.isr.push_back(id);
  }
  if (record.isr.empty()) {
    return bad_assignment(fmt::format("every broker assigned to partition {} is fenced or shutting down", index));
  }
  const auto with_space = std::ranges::find_if(
      record.isr, [&](BrokerId id) { return context.full == nullptr || !context.full->is_full(*image.broker(id)); });
  record.leader = with_space == record.isr.end() ? record.isr.front() : *with_space;
  record.leader_epoch = LeaderEpoch(0);
  record.partition_epoch = 0;
  return record;
}

}  // namespace weir::metadata
