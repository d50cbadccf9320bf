// DescribeShareGroupOffsets 0-1: returns a share group's start offset in each partition and, from version 1, its lag.
// - A null topic list means all topics of the group. Only such a request must be sent to the group's coordinator.
// - The offset is -1, without an error, for a partition that was never consumed, also if the group or topic does not exist.
#include "weir/coordinator/group_coordinator.h"
#include "weir/coordinator/share/persister.h"
#include "weir/protocol/describe_share_group_offsets.h"
#include "weir/protocol/list_offsets.h"
#include "weir/server/access/denial.h"
#include "weir/server/error_message.h"
#include "weir/server/handlers/handlers.h"
#include "weir/server/hidden_topics.h"
#include "weir/server/share_request.h"

namespace weir::server {
namespace {

using protocol::DescribeShareGroupOffsetsRequest;
using protocol::DescribeShareGroupOffsetsResponse;
using ShareOffsetRow = DescribeShareGroupOffsetsResponse::DescribeShareGroupOffsetsResponsePartition;

constexpr Duration kDescribeOffsetsTimeout = 10s;
constexpr int64_t kLatestOffset = -1;

// The latest offset of the partition, from its leader.
Task<Result<Offset>> end_of(HandlerContext* context, std::string topic, PartitionIndex index, rpc::Patience patience) {
  const metadata::Topic* const known = context->image().topic(topic);
  const metadata::Partition* const partition = known == nullptr ? nullptr : known->partition(index);
  if (partition == nullptr) co_return fail(ErrorCode::kUnknownTopicOrPartition);
  const BrokerId leader = partition->leader;
  protocol::ListOffsetsRequest request;
  request.replica_id = kNoBroker;
  auto& row = request.topics.emplace_back();
  row.name = std::move(topic);
  row.partitions.push_back({.partition_index = index, .timestamp = kLatestOffset});
  const auto result = co_await context->services().peers.send_request(leader, std::move(request), patience);
  if (!result) co_return fail(result.error());
  if (result->topics.empty() || result->topics[0].partitions.empty()) co_return fail(ErrorCode::kUnknownServerError);
  const auto& found = result->topics[0].partitions[0];
  if (found.error_code != ErrorCode::kNone) co_return fail(found.error_code);
  co_return found.offset;
}

Task<void> describe_one(HandlerContext* context, coordinator::share::ShareKey key, std::string topic, ShareOffsetRow* row) {
  const rpc::Patience patience{Deadline::at(context->now() + kDescribeOffsetsTimeout), context->request().stop};
  const PartitionIndex index = key.partition;
  const auto state = co_await context->services().persister.summary(std::move(key), patience);
  if (!state) {
    set_error(*row, state.error());
    co_return;
  }
  row->start_offset = state->start;
  row->leader_epoch = state->leader_epoch;
  if (state->start == kNoOffset || state->delivery_complete_count < 0 || context->version() < 1) co_return;
  const Result<Offset> end = co_await end_of(context, std::move(topic), index, patience);
  if (end) row->lag = std::max<int64_t>(0, *end - state->start - state->delivery_complete_count);
}

// The requested topics, or all existing topics of the group.
Result<std::vector<DescribeShareGroupOffsetsRequest::DescribeShareGroupOffsetsRequestTopic>> wanted_topics(
    const HandlerContext& context, const DescribeShareGroupOffsetsRequest::DescribeShareGroupOffsetsRequestGroup& requested) {
  if (!share_groups_enabled(context)) return fail(ErrorCode::kUnsupportedVersion, std::string(kShareGroupsDisabled));
  if (requested.topics) return *requested.topics;
  std::vector<DescribeShareGroupOffsetsRequest::DescribeShareGroupOffsetsRequestTopic> all;
  WEIR_TRY(const coordinator::GroupEntry* const entry, context.services().groups.find(requested.group_id));
  const auto* const group = coordinator::group_as<coordinator::share::ShareGroup>(entry);
  if (group == nullptr) return all;
  for (const auto& [id, topic] : group->group().initialized) {
    if (context.image().topic(id) != nullptr) all.push_back({.topic_name = topic.name, .partitions = topic.partitions});
  }
  return all;
}

}  // namespace

Task<DescribeShareGroupOffsetsResponse> describe_share_group_offsets(HandlerContext& context,
                                                                     const DescribeShareGroupOffsetsRequest& request) {
  DescribeShareGroupOffsetsResponse response;
  response.groups.reserve(request.groups.size());
  runtime::TaskGroup asking(context.executor());
  for (const auto& requested : request.groups) {
    auto& result = response.groups.emplace_back();
    result.group_id = requested.group_id;
    const auto wanted = wanted_topics(context, requested);
    if (!wanted) {
      set_error(result, wanted.error());
      continue;
    }
    result.topics.reserve(wanted->size());
    for (const auto& topic : *wanted) {
      const bool is_hidden = !can_describe_topic(context, topic.topic_name);
      if (is_hidden && !requested.topics) continue;
      auto& row = result.topics.emplace_back();
      row.topic_name = topic.topic_name;
      const metadata::Topic* const known = context.image().topic(topic.topic_name);
      if (known != nullptr && !is_hidden) row.topic_id = known->id;
      row.partitions.reserve(topic.partitions.size());
      for (const PartitionIndex index : topic.partitions) {
        ShareOffsetRow& partition = row.partitions.emplace_back();
        partition.partition_index = index;
        partition.start_offset = kNoOffset;
        if (is_hidden) {
          access::deny(partition, access::kTopicDenied);
          continue;
        }
        if (known == nullptr || known->partition(index) == nullptr) continue;
        asking.spawn(&describe_one, &context, coordinator::share::ShareKey{requested.group_id, known->id, index},
                     topic.topic_name, &partition);
      }
    }
  }
  (void)co_await asking.join();
  co_return response;
}

}  // namespace weir::server
