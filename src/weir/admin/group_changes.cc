#include "weir/admin/group_changes.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "weir/admin/group_requests.h"

namespace weir::admin {
namespace {

constexpr Duration kGroupChangeTimeout = 10s;

}  // namespace

Result<Offset> reset_offset(ResetTarget target, const PartitionKey& key, const GroupPartition& partition, Offset at_time) {
  using enum ResetTarget::Kind;
  int64_t to = partition.end->value();
  if (target.kind == kEarliest) to = 0;
  if (target.kind == kOffset) to = target.value;
  if (target.kind == kTime && at_time >= Offset(0)) to = at_time.value();
  if (target.kind == kShift) {
    if (!partition.committed) {
      return fail(ErrorCode::kInvalidArgument,
                  fmt::format("the group has no committed offset to shift for {}-{}; nothing was changed", key.topic, key.index));
    }
    if (__builtin_add_overflow(partition.committed->value(), target.value, &to)) to = target.value < 0 ? 0 : INT64_MAX;
  }
  return std::max(*partition.start, std::min(Offset(to), *partition.end));
}

Task<Result<void>> delete_offsets(client::Cluster* cluster, const Group* group, std::string topic) {
  const client::Patience patience = within(*cluster, kGroupChangeTimeout);
  client::PartitionSet partitions;
  for (const auto& [key, partition] : group->partitions) {
    if (key.topic == topic && partition.committed) partitions.insert(key);
  }
  if (partitions.empty())
    co_return fail(ErrorCode::kNotFound, fmt::format("group \"{}\" has no offsets in topic \"{}\"", group->name, topic));
  client::GroupAdmin admin(*cluster);
  if (group->type != "share") co_return co_await admin.remove_offsets(group->name, std::move(partitions), patience);
  co_return co_await delete_share_offsets(cluster, group->name, std::move(topic), patience);
}

}  // namespace weir::admin
