#include "weir/server/proxied_request.h"

#include <algorithm>
#include <array>

#include "weir/protocol/consumer_group_describe.h"
#include "weir/protocol/describe_groups.h"
#include "weir/protocol/describe_log_dirs.h"
#include "weir/protocol/fetch.h"
#include "weir/protocol/list_groups.h"
#include "weir/protocol/list_offsets.h"
#include "weir/protocol/offset_fetch.h"
#include "weir/protocol/offset_for_leader_epoch.h"
#include "weir/protocol/produce.h"
#include "weir/server/access/guards.h"
#include "weir/server/audit/changes.h"
#include "weir/server/fetch_pass.h"
#include "weir/server/hidden_topics.h"

namespace weir::server {
namespace {

using security::Operation;

// What is left out of an answer, as the handlers do it for who asks them himself. Guards have seen to the rest.
template <typename Response>
void hide(const HandlerContext& /*context*/, Response& /*answer*/) {}

// A session outlives a right, so each answer is looked at. A topic that this node does not know yet, or no more, is nobody's to
// read; where the other one does not know it either, that is what a client must hear, to look for it anew.
void hide(const HandlerContext& context, protocol::FetchResponse& answer) {
  for (auto& topic : answer.responses) {
    const metadata::Topic* const known = topic.topic_id.is_zero() ? nullptr : context.image().topic(topic.topic_id);
    const std::string_view name = known == nullptr ? std::string_view(topic.topic) : std::string_view(known->name);
    if (!name.empty() && context.may(Operation::kRead, security::topic(name))) continue;
    audit::count_refusal(context);
    const ErrorCode why = name.empty() ? ErrorCode::kUnknownTopicId : ErrorCode::kTopicAuthorizationFailed;
    for (auto& partition : topic.partitions) partition = refused_fetch(partition.partition_index, why);
  }
}

void hide(const HandlerContext& context, protocol::ListGroupsResponse& answer) {
  if (context.may(Operation::kDescribe, security::kCluster)) return;
  std::erase_if(answer.groups,
                [&](const auto& group) { return !context.may(Operation::kDescribe, security::group(group.group_id)); });
}

void hide(const HandlerContext& context, protocol::OffsetFetchResponse& answer) {
  const auto is_hidden = [&](const auto& topic) {
    if constexpr (requires { topic.topic_id; }) {
      const metadata::Topic* const known = topic.topic_id.is_zero() ? nullptr : context.image().topic(topic.topic_id);
      if (known != nullptr) return !sees_topic(context, known->name);
    }
    return topic.name.empty() || !sees_topic(context, topic.name);
  };
  std::erase_if(answer.topics, is_hidden);
  for (auto& group : answer.groups) std::erase_if(group.topics, is_hidden);
}

void hide(const HandlerContext& context, protocol::ConsumerGroupDescribeResponse& answer) {
  for (auto& group : answer.groups) hide_unseen_topics(context, group);
}

// After a guard has taken something out.
template <typename Request>
bool asks_for_nothing(const Request& request) {
  if constexpr (requires { request.topic_data.empty(); }) return request.topic_data.empty();
  if constexpr (requires { request.groups.empty(); }) return request.groups.empty();
  if constexpr (requires { request.group_ids.empty(); }) return request.group_ids.empty();
  if constexpr (requires { request.topics.empty(); }) return request.topics.empty();
  return false;
}

template <protocol::WireMessage Request>
Task<Result<void>> vouch(HandlerContext& context, const rpc::Call* call, const Elsewhere* there) {
  using Response = Request::Response;
  Request admitted = *static_cast<const Request*>(call->request);
  auto& answer = *static_cast<Response*>(call->answer);
  Response refused;
  const bool may_go_on = access::guard(context, admitted, refused);
  const bool has_refusals = !may_go_on || access::has_refusals(refused);
  if (has_refusals) audit::count_refusal(context);
  if (!may_go_on || (has_refusals && asks_for_nothing(admitted))) {
    answer = std::move(refused);
    co_return Result<void>();
  }
  WEIR_CO_TRY(Response made, co_await there->broker.call(std::move(admitted), there->patience, there->version_max));
  hide(context, made);
  access::join(made, refused);
  answer = std::move(made);
  co_return Result<void>();
}

struct VouchedApi {
  protocol::ApiKey key;
  Task<Result<void>> (*vouch)(HandlerContext& context, const rpc::Call* call, const Elsewhere* there);
};

#define WEIR_VOUCHED(Name) \
  VouchedApi { protocol::ApiKey::k##Name, &vouch<protocol::Name##Request> }
constexpr std::array kVouchedApis{WEIR_VOUCHED(Produce),
                                  WEIR_VOUCHED(Fetch),
                                  WEIR_VOUCHED(ListOffsets),
                                  WEIR_VOUCHED(OffsetFetch),
                                  WEIR_VOUCHED(DescribeGroups),
                                  WEIR_VOUCHED(ListGroups),
                                  WEIR_VOUCHED(DescribeLogDirs),
                                  WEIR_VOUCHED(ConsumerGroupDescribe),
                                  WEIR_VOUCHED(OffsetForLeaderEpoch)};
#undef WEIR_VOUCHED

}  // namespace

bool depends_on_node(protocol::ApiKey api) {
  return std::ranges::find(kVouchedApis, api, &VouchedApi::key) != kVouchedApis.end();
}

Task<Result<void>> vouched_call(Services& services, Session& session, rpc::Call call, Elsewhere there) {
  const auto key = static_cast<protocol::ApiKey>(call.request_type.key);
  const auto* const api = std::ranges::find(kVouchedApis, key, &VouchedApi::key);
  WEIR_ASSERT(api != kVouchedApis.end(), call.request_type.key);
  WEIR_CO_TRY(const int16_t version, there.broker.version_of(key, there.version_max));
  const RequestInfo info{.api_key = call.request_type.key, .version = version, .client_id = {}, .session = &session, .stop = {}};
  HandlerContext context(services, info);
  co_return co_await api->vouch(context, &call, &there);
}

}  // namespace weir::server
