#include "weir/server/proxied_request.h"

#include <algorithm>
#include <array>

#include "weir/protocol/alter_share_group_offsets.h"
#include "weir/protocol/consumer_group_describe.h"
#include "weir/protocol/delete_groups.h"
#include "weir/protocol/delete_share_group_offsets.h"
#include "weir/protocol/describe_configs.h"
#include "weir/protocol/describe_groups.h"
#include "weir/protocol/describe_log_dirs.h"
#include "weir/protocol/describe_share_group_offsets.h"
#include "weir/protocol/fetch.h"
#include "weir/protocol/list_groups.h"
#include "weir/protocol/list_offsets.h"
#include "weir/protocol/offset_commit.h"
#include "weir/protocol/offset_delete.h"
#include "weir/protocol/offset_fetch.h"
#include "weir/protocol/offset_for_leader_epoch.h"
#include "weir/protocol/produce.h"
#include "weir/protocol/share_group_describe.h"
#include "weir/protocol/streams_group_describe.h"
#include "weir/server/access/guards.h"
#include "weir/server/audit/audited.h"
#include "weir/server/fetch_pass.h"
#include "weir/server/hidden_topics.h"

namespace weir::server {
namespace {

using security::Operation;

// Removes what the handlers would omit for this user. The guards cover everything else.
template <typename Response>
void filter_response(const HandlerContext& /*context*/, Response& /*response*/) {}

// Every response is checked, because a permission can be revoked during a fetch session. A topic ID that this node does not know
// cannot be authorized; UNKNOWN_TOPIC_ID makes the client refresh its metadata.
void filter_response(const HandlerContext& context, protocol::FetchResponse& response) {
  for (auto& topic : response.responses) {
    const metadata::Topic* const known = topic.topic_id.is_zero() ? nullptr : context.image().topic(topic.topic_id);
    const std::string_view name = known == nullptr ? std::string_view(topic.topic) : std::string_view(known->name);
    if (!name.empty() && context.may(Operation::kRead, security::topic(name))) continue;
    audit::record_denial(context);
    const ErrorCode why = name.empty() ? ErrorCode::kUnknownTopicId : ErrorCode::kTopicAuthorizationFailed;
    for (auto& partition : topic.partitions) partition = refused_fetch(partition.partition_index, why);
  }
}

void filter_response(const HandlerContext& context, protocol::ListGroupsResponse& response) {
  if (context.may(Operation::kDescribe, security::kCluster)) return;
  std::erase_if(response.groups,
                [&](const auto& group) { return !context.may(Operation::kDescribe, security::group(group.group_id)); });
}

void filter_response(const HandlerContext& context, protocol::OffsetFetchResponse& response) {
  const auto is_hidden = [&](const auto& topic) {
    if constexpr (requires { topic.topic_id; }) {
      const metadata::Topic* const known = topic.topic_id.is_zero() ? nullptr : context.image().topic(topic.topic_id);
      if (known != nullptr) return !can_describe_topic(context, known->name);
    }
    return topic.name.empty() || !can_describe_topic(context, topic.name);
  };
  std::erase_if(response.topics, is_hidden);
  for (auto& group : response.groups) std::erase_if(group.topics, is_hidden);
}

void filter_response(const HandlerContext& context, protocol::ConsumerGroupDescribeResponse& response) {
  for (auto& group : response.groups) hide_unauthorized_topics(context, group);
}

void filter_response(const HandlerContext& context, protocol::ShareGroupDescribeResponse& response) {
  for (auto& group : response.groups) hide_unauthorized_topics(context, group);
}

void filter_response(const HandlerContext& context, protocol::StreamsGroupDescribeResponse& response) {
  for (auto& group : response.groups) hide_unauthorized_topology(context, group);
}

void filter_response(const HandlerContext& context, protocol::DescribeShareGroupOffsetsResponse& response) {
  for (auto& group : response.groups)
    std::erase_if(group.topics, [&](const auto& topic) { return !can_describe_topic(context, topic.topic_name); });
}

// Whether the guard removed every item.
template <typename Request>
bool is_empty_request(const Request& request) {
  if constexpr (requires { request.topic_data.empty(); }) return request.topic_data.empty();
  if constexpr (requires { request.groups.empty(); }) return request.groups.empty();
  if constexpr (requires { request.group_ids.empty(); }) return request.group_ids.empty();
  if constexpr (requires { request.topics.empty(); }) return request.topics.empty();
  return false;
}

template <protocol::WireMessage Request>
Task<Result<void>> proxy(HandlerContext& context, const rpc::Call* call, const RemoteBroker* remote) {
  using Response = Request::Response;
  Request allowed = *static_cast<const Request*>(call->request);
  auto& response = *static_cast<Response*>(call->answer);
  Response denied;
  const bool is_allowed = access::guard(context, allowed, denied);
  const bool has_denials = !is_allowed || access::has_denials(denied);
  if (has_denials) audit::record_denial(context);
  if (!is_allowed || (has_denials && is_empty_request(allowed))) {
    response = std::move(denied);
    co_return Result<void>();
  }
  // The other broker audits a change as this node's, so the user's entry is written here.
  constexpr bool kIsChange = audit::Audited<Request>;
  security::AuditTrail& trail = context.services().audit;
  if constexpr (kIsChange) {
    if (trail.is_enabled() && trail.is_required()) {
      const bool is_recorded = co_await audit::record_intent(context, allowed, &response);
      if (!is_recorded) co_return Result<void>();
    }
  }
  Response remote_response;
  const Result<void> done = co_await remote->broker.call({allowed, remote_response}, remote->patience, remote->version_max);
  if constexpr (kIsChange) {
    if (trail.is_enabled()) {
      if (!done) reject_all(allowed, remote_response, done.error());
      audit::record_change(context, allowed, remote_response, done ? "" : "unknown");
      if (trail.is_required()) (void)co_await trail.flush(context.executor(), context.request().stop);
    }
  }
  if (!done) co_return done;
  filter_response(context, remote_response);
  access::merge_denials(remote_response, denied);
  response = std::move(remote_response);
  co_return Result<void>();
}

struct ProxiedApi {
  protocol::ApiKey key;
  Task<Result<void>> (*proxy)(HandlerContext& context, const rpc::Call* call, const RemoteBroker* remote);
};

#define WEIR_PROXIED(Name) \
  ProxiedApi { protocol::ApiKey::k##Name, &proxy<protocol::Name##Request> }
constexpr std::array kProxiedApis{WEIR_PROXIED(Produce),
                                  WEIR_PROXIED(Fetch),
                                  WEIR_PROXIED(ListOffsets),
                                  WEIR_PROXIED(OffsetFetch),
                                  WEIR_PROXIED(DescribeGroups),
                                  WEIR_PROXIED(ListGroups),
                                  WEIR_PROXIED(DescribeLogDirs),
                                  WEIR_PROXIED(ConsumerGroupDescribe),
                                  WEIR_PROXIED(ShareGroupDescribe),
                                  WEIR_PROXIED(StreamsGroupDescribe),
                                  WEIR_PROXIED(DescribeShareGroupOffsets),
                                  WEIR_PROXIED(DescribeConfigs),
                                  WEIR_PROXIED(OffsetCommit),
                                  WEIR_PROXIED(OffsetDelete),
                                  WEIR_PROXIED(DeleteGroups),
                                  WEIR_PROXIED(AlterShareGroupOffsets),
                                  WEIR_PROXIED(DeleteShareGroupOffsets),
                                  WEIR_PROXIED(OffsetForLeaderEpoch)};
#undef WEIR_PROXIED

}  // namespace

bool is_node_specific(protocol::ApiKey api) {
  return std::ranges::find(kProxiedApis, api, &ProxiedApi::key) != kProxiedApis.end();
}

Task<Result<void>> proxied_request(Services& services, Session& session, rpc::Call call, RemoteBroker remote) {
  const auto key = static_cast<protocol::ApiKey>(call.request_type.key);
  const auto* const api = std::ranges::find(kProxiedApis, key, &ProxiedApi::key);
  WEIR_ASSERT(api != kProxiedApis.end(), call.request_type.key);
  WEIR_CO_TRY(const int16_t version, remote.broker.version_of(key, remote.version_max));
  const RequestInfo info{.api_key = call.request_type.key, .version = version, .client_id = {}, .session = &session, .stop = {}};
  HandlerContext context(services, info);
  co_return co_await api->proxy(context, &call, &remote);
}

}  // namespace weir::server
