#include "weir/admin/group_changes.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "weir/protocol/alter_share_group_offsets.h"
#include "weir/protocol/delete_share_group_offsets.h"

namespace weir::admin {
namespace {

constexpr Duration kGroupChangeTimeout = 10s;

Result<void> share_outcome(ErrorCode code, const std::optional<std::string>& message) {
  if (code == ErrorCode::kNone) return {};
  return fail(code, message.value_or(std::string(name_of(code))));
}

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

Task<Result<void>> store_offsets(client::Cluster* cluster, const Group* group, std::map<PartitionKey, Offset> offsets) {
  const client::Patience patience = within(*cluster, kGroupChangeTimeout);
  if (group->type != "share") {
    client::CommittedOffsets wanted;
    for (const auto& [key, offset] : offsets) wanted[key].offset = offset;
    client::GroupAdmin admin(*cluster);
    const Result<void> stored = co_await admin.set_offsets(group->name, std::move(wanted), patience);
    if (stored || stored.error().code() != ErrorCode::kUnknownMemberId) co_return stored;
    co_return fail(ErrorCode::kNonEmptyGroup, fmt::format("group \"{}\" is in use; stop its members first", group->name));
  }
  protocol::AlterShareGroupOffsetsRequest request;
  request.group_id = group->name;
  for (const auto& [key, offset] : offsets) {
    if (request.topics.empty() || request.topics.back().topic_name != key.topic)
      request.topics.emplace_back().topic_name = key.topic;
    request.topics.back().partitions.push_back({key.index, offset});
  }
  protocol::AlterShareGroupOffsetsResponse response;
  WEIR_CO_CHECK(co_await call_broker(cluster, group->coordinator, {request, response}, patience));
  WEIR_CO_CHECK(share_outcome(response.error_code, response.error_message));
  for (const auto& topic : response.responses) {
    for (const auto& row : topic.partitions) WEIR_CO_CHECK(share_outcome(row.error_code, row.error_message));
  }
  co_return Result<void>();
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
  protocol::DeleteShareGroupOffsetsRequest request;
  request.group_id = group->name;
  request.topics.emplace_back().topic_name = topic;
  protocol::DeleteShareGroupOffsetsResponse response;
  WEIR_CO_CHECK(co_await call_broker(cluster, group->coordinator, {request, response}, patience));
  WEIR_CO_CHECK(share_outcome(response.error_code, response.error_message));
  for (const auto& row : response.responses) WEIR_CO_CHECK(share_outcome(row.error_code, row.error_message));
  co_return Result<void>();
}

}  // namespace weir::admin
