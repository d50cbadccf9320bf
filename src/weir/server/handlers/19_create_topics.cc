// CreateTopics 2-7: creates topics, by counts or by an explicit assignment; validate_only checks everything and creates nothing.
//   Decided by the controller (metadata/controller/create_topics.h), topic by topic; answered when the logs exist.
//   Over controller_mutation_rate: 6+ THROTTLING_QUOTA_EXCEEDED for what is too much; before, all of it and a rest.
#include "weir/metadata/topic_config.h"
#include "weir/protocol/create_topics.h"
#include "weir/server/handlers/handlers.h"
#include "weir/server/quota/mutation_quota.h"

namespace weir::server {
namespace {

using protocol::CreateTopicsRequest;
using protocol::CreateTopicsResponse;

constexpr int16_t kFirstCreateWithConfigs = 5;
constexpr int16_t kFirstCreateWithQuotaError = 6;

int32_t partitions_wanted(const HandlerContext& context, const CreateTopicsRequest::CreatableTopic& topic) {
  if (!topic.assignments.empty()) return static_cast<int32_t>(topic.assignments.size());
  if (topic.num_partitions > 0) return topic.num_partitions;
  return static_cast<int32_t>(metadata::effective_broker_number(context.config(), "num.partitions"));
}

void refuse_topic(CreateTopicsResponse& response, const std::string& name, const Error& error) {
  auto& answer = response.topics.emplace_back();
  answer.name = name;
  answer.error_code = error.code();
  answer.error_message = error.message();
}

// Who may make a topic may not see what it was made like without DESCRIBE_CONFIGS.
void hide_configs(const HandlerContext& context, CreateTopicsResponse& response) {
  if (context.version() < kFirstCreateWithConfigs) return;
  for (auto& topic : response.topics) {
    if (topic.error_code != ErrorCode::kNone) continue;
    if (context.may(security::Operation::kDescribeConfigs, security::topic(topic.name))) continue;
    topic.topic_config_error_code = ErrorCode::kTopicAuthorizationFailed;
    topic.num_partitions = -1;
    topic.replication_factor = -1;
    topic.configs.emplace();
  }
}

}  // namespace

Task<CreateTopicsResponse> create_topics(HandlerContext& context, const CreateTopicsRequest& request) {
  MutationQuota quota(context, kFirstCreateWithQuotaError);
  CreateTopicsRequest admitted = request;
  CreateTopicsResponse refused;
  if (quota.applies()) {
    std::erase_if(admitted.topics, [&](const auto& topic) {
      if (quota.try_charge(topic.name, partitions_wanted(context, topic))) return false;
      refuse_topic(refused, topic.name, MutationQuota::exceeded_error());
      return true;
    });
  }
  Result<CreateTopicsResponse> decided = co_await context.controller().send(std::move(admitted), context.for_controller());
  if (!decided) {
    refused.topics.clear();
    for (const auto& topic : request.topics) {
      refuse_topic(refused, topic.name, decided.error());
      quota.refund_if_failed(topic.name, decided.error().code());
    }
    decided = CreateTopicsResponse();
  }
  for (const auto& topic : decided->topics) quota.refund_if_failed(topic.name, topic.error_code);
  hide_configs(context, *decided);
  std::ranges::move(refused.topics, std::back_inserter(decided->topics));
  decided->throttle_time_ms = std::max(decided->throttle_time_ms, quota.throttle_time_ms());
  co_return std::move(*decided);
}

}  // namespace weir::server
