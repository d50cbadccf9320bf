#include "weir/admin/group_requests.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "weir/admin/group_responses.h"
#include "weir/protocol/alter_share_group_offsets.h"
#include "weir/protocol/delete_share_group_offsets.h"

namespace weir::admin {
namespace {

// Returns the first error in a response or in one of its parts.
template <typename Part>
Result<void> group_outcome(const Part& part, std::string_view topic_name = {}) {
  if constexpr (requires { part.error_code; }) {
    if (part.error_code != ErrorCode::kNone) {
      const Error error(part.error_code, part.error_message.value_or(std::string(name_of(part.error_code))));
      return fail(error.about(ErrorResource::kTopic, topic_name));
    }
  }
  if constexpr (requires { part.groups; }) {
    if (part.groups.size() != 1) return fail(ErrorCode::kMalformedFrame, "the response does not match the requested groups");
    return group_outcome(part.groups.front());
  } else if constexpr (requires { part.responses; }) {
    for (const auto& topic : part.responses) WEIR_CHECK(group_outcome(topic, topic.topic_name));
  } else if constexpr (requires { part.topics; }) {
    for (const auto& topic : part.topics) WEIR_CHECK(group_outcome(topic, topic.topic_name));
  } else if constexpr (requires { part.partitions; }) {
    for (const auto& row : part.partitions) {
      // The start offsets in a deleted topic remain for a while.
      constexpr bool kIsRead = requires { row.start_offset; };
      if (!kIsRead || row.error_code != ErrorCode::kUnknownTopicOrPartition) WEIR_CHECK(group_outcome(row, topic_name));
    }
  }
  return {};
}

template <typename Response>
ErrorCode group_outcome_code(const Response& response) {
  const Result<void> outcome = group_outcome(response);
  return outcome ? ErrorCode::kNone : outcome.error().code();
}

template <typename Request, typename Response = Request::Response>
Task<Result<Response>> call_group(client::Cluster* cluster, std::string name, Request request, client::Patience patience) {
  auto response = co_await client::call_coordinator(*cluster, name, std::move(request), &group_outcome_code<Response>, patience);
  const Result<void> outcome = response ? group_outcome(*response) : Result<void>();
  if (!outcome) co_return fail(outcome.error().about(ErrorResource::kGroup, name));
  co_return response;
}

template <typename Request>
Task<Result<client::GroupDescription>> describe_group_as(client::Cluster* cluster, std::string name, const char* type,
                                                         client::Patience patience) {
  Request request;
  request.group_ids.push_back(name);
  WEIR_CO_TRY(const auto response, co_await call_group(cluster, name, std::move(request), patience));
  GroupsByName groups;
  Group& group = groups[name];
  apply_response(response, groups);
  std::ranges::sort(group.members, {}, [](const client::GroupMember& one) { return std::tie(one.client_id, one.id); });
  client::GroupDescription described{name, group.state, type, group.assignor, type, {}, std::move(group.members), group.epoch};
  described.target_epoch = response.groups.front().assignment_epoch;
  WEIR_CO_TRY(described.coordinator, co_await client::find_coordinator(*cluster, name, patience));
  co_return described;
}

bool is_other_group_type(const Result<client::GroupDescription>& found) {
  return !found &&
         (found.error().code() == ErrorCode::kGroupIdNotFound || found.error().code() == ErrorCode::kUnsupportedVersion);
}

}  // namespace

Task<Result<client::GroupDescription>> describe_group(client::Cluster* cluster, std::string name, client::Patience patience) {
  client::GroupAdmin groups(*cluster);
  Result<client::GroupDescription> found = co_await groups.describe(name, patience);
  if (is_other_group_type(found))
    found = co_await describe_group_as<protocol::ShareGroupDescribeRequest>(cluster, name, "share", patience);
  if (is_other_group_type(found))
    found = co_await describe_group_as<protocol::StreamsGroupDescribeRequest>(cluster, name, "streams", patience);
  if (is_other_group_type(found)) co_return fail(ErrorCode::kGroupIdNotFound, fmt::format("group \"{}\" does not exist", name));
  co_return found;
}

Task<Result<GroupOffsets>> read_group_offsets(client::Cluster* cluster, std::string name, bool is_share,
                                              client::Patience patience) {
  GroupOffsets offsets;
  if (!is_share) {
    client::GroupAdmin groups(*cluster);
    WEIR_CO_TRY(offsets.committed, co_await groups.offsets(name, patience));
    co_return offsets;
  }
  protocol::DescribeShareGroupOffsetsRequest request;
  request.groups.push_back({.group_id = name, .topics = std::nullopt});
  const auto response = co_await call_group(cluster, name, std::move(request), patience);
  if (!response && response.error().code() == ErrorCode::kGroupIdNotFound) co_return offsets;
  if (!response) co_return fail(response.error());
  GroupsByName groups;
  const Group& group = groups[name];
  apply_response(*response, groups);
  for (const auto& [key, partition] : group.partitions) {
    if (partition.committed) offsets.committed[key].offset = *partition.committed;
    if (partition.lag) offsets.lags[key] = *partition.lag;
  }
  co_return offsets;
}

Task<Result<void>> write_group_offsets(client::Cluster* cluster, std::string name, bool is_share,
                                       client::CommittedOffsets offsets, client::Patience patience) {
  if (!is_share) {
    client::GroupAdmin groups(*cluster);
    const Result<void> stored = co_await groups.set_offsets(name, std::move(offsets), patience);
    if (stored || stored.error().code() != ErrorCode::kUnknownMemberId) co_return stored;
    co_return fail(ErrorCode::kNonEmptyGroup, fmt::format("group \"{}\" is in use; stop its members first", name));
  }
  protocol::AlterShareGroupOffsetsRequest request;
  request.group_id = name;
  for (const auto& [key, committed] : offsets) {
    if (request.topics.empty() || request.topics.back().topic_name != key.topic)
      request.topics.emplace_back().topic_name = key.topic;
    request.topics.back().partitions.push_back({key.index, committed.offset});
  }
  WEIR_CO_CHECK(co_await call_group(cluster, name, std::move(request), patience));
  co_return Result<void>();
}

Task<Result<void>> delete_share_offsets(client::Cluster* cluster, std::string name, std::string topic,
                                        client::Patience patience) {
  protocol::DeleteShareGroupOffsetsRequest request;
  request.group_id = name;
  request.topics.emplace_back().topic_name = std::move(topic);
  WEIR_CO_CHECK(co_await call_group(cluster, name, std::move(request), patience));
  co_return Result<void>();
}

}  // namespace weir::admin
