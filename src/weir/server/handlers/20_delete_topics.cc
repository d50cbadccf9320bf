// DeleteTopics 1-6: deletes topics by name, from version 6 also by id. Their directories are renamed before the answer and
// removed later; the names are free at once. delete.topic.enable=false: TOPIC_DELETION_DISABLED (INVALID_REQUEST below 3).
//   Over controller_mutation_rate: 5+ THROTTLING_QUOTA_EXCEEDED for what is too much; before, all of it and a rest.
#include "weir/protocol/delete_topics.h"
#include "weir/server/handlers/handlers.h"
#include "weir/server/quota/mutation_quota.h"

namespace weir::server {
namespace {

constexpr int16_t kFirstVersionWithStates = 6;
constexpr int16_t kFirstVersionWithDisabledError = 3;
constexpr int16_t kFirstDeletionWithQuotaError = 5;

using protocol::DeleteTopicsRequest;
using protocol::DeleteTopicsResponse;

void refuse_deletion(DeleteTopicsResponse& response, const DeleteTopicsRequest::DeleteTopicState& topic, const Error& error) {
  auto& answer = response.responses.emplace_back();
  answer.name = topic.name;
  answer.topic_id = topic.topic_id;
  answer.error_code = error.code();
  if (!error.message().empty()) answer.error_message = error.message();
}

// Takes out what the quota on changes does not allow.
DeleteTopicsResponse refuse_by_quota(const HandlerContext& context, MutationQuota& quota, DeleteTopicsRequest& request) {
  DeleteTopicsResponse refused;
  if (!quota.applies()) return refused;
  std::erase_if(request.topics, [&](const auto& topic) {
    const metadata::Topic* const known = topic.name ? context.image().topic(std::string_view(*topic.name)) : context.image().topic(topic.topic_id);
    if (known == nullptr || quota.try_charge(known->name, known->partition_count())) return false;
    refuse_deletion(refused, topic, MutationQuota::exceeded_error());
    return true;
  });
  return refused;
}

}  // namespace

Task<DeleteTopicsResponse> delete_topics(HandlerContext& context, const DeleteTopicsRequest& request) {
  DeleteTopicsRequest by_state = request;
  if (context.version() < kFirstVersionWithStates) {
    for (const std::string& name : request.topic_names) by_state.topics.push_back({.name = name});
    by_state.topic_names.clear();
  }
  MutationQuota quota(context, kFirstDeletionWithQuotaError);
  DeleteTopicsResponse refused = refuse_by_quota(context, quota, by_state);
  Result<DeleteTopicsResponse> decided = co_await context.controller().send(by_state, context.for_controller());
  if (!decided) {
    const Error why = decided.error();
    decided = DeleteTopicsResponse();
    for (const auto& topic : by_state.topics) refuse_deletion(*decided, topic, why);
  }
  for (const auto& answer : decided->responses) quota.refund_if_failed(answer.name.value_or(""), answer.error_code);
  std::ranges::move(refused.responses, std::back_inserter(decided->responses));
  decided->throttle_time_ms = std::max(decided->throttle_time_ms, quota.throttle_time_ms());
  if (context.version() < kFirstVersionWithDisabledError) {
    for (auto& answer : decided->responses) {
      if (answer.error_code == ErrorCode::kTopicDeletionDisabled) answer.error_code = ErrorCode::kInvalidRequest;
    }
  }
  co_return std::move(*decided);
}

}  // namespace weir::server
