// CreatePartitions 0-3: gives topics more partitions; the count must grow. Decided by the controller, topic by topic.
//   Over controller_mutation_rate: 3 THROTTLING_QUOTA_EXCEEDED for what is too much; before, all of it and a rest.
#include "weir/protocol/create_partitions.h"
#include "weir/server/handlers/handlers.h"
#include "weir/server/quota/mutation_quota.h"

namespace weir::server {
namespace {

using protocol::CreatePartitionsRequest;
using protocol::CreatePartitionsResponse;

constexpr int16_t kFirstGrowthWithQuotaError = 3;

int32_t partitions_added(const HandlerContext& context, const CreatePartitionsRequest::CreatePartitionsTopic& topic) {
  const metadata::Topic* const known = context.image().topic(std::string_view(topic.name));
  return known == nullptr ? 0 : std::max(0, topic.count - known->partition_count());
}

void refuse_growth(CreatePartitionsResponse& response, const std::string& name, const Error& error) {
  response.results.push_back({.name = name, .error_code = error.code(), .error_message = error.message()});
}

}  // namespace

Task<CreatePartitionsResponse> create_partitions(HandlerContext& context, const CreatePartitionsRequest& request) {
  MutationQuota quota(context, kFirstGrowthWithQuotaError);
  CreatePartitionsRequest admitted = request;
  CreatePartitionsResponse refused;
  if (quota.applies()) {
    std::erase_if(admitted.topics, [&](const auto& topic) {
      if (quota.try_charge(topic.name, partitions_added(context, topic))) return false;
      refuse_growth(refused, topic.name, MutationQuota::exceeded_error());
      return true;
    });
  }
  Result<CreatePartitionsResponse> decided = co_await context.controller().send(std::move(admitted), context.for_controller());
  if (!decided) {
    refused.results.clear();
    for (const auto& topic : request.topics) {
      refuse_growth(refused, topic.name, decided.error());
      quota.refund_if_failed(topic.name, decided.error().code());
    }
    decided = CreatePartitionsResponse();
  }
  for (const auto& result : decided->results) quota.refund_if_failed(result.name, result.error_code);
  std::ranges::move(refused.results, std::back_inserter(decided->results));
  decided->throttle_time_ms = std::max(decided->throttle_time_ms, quota.throttle_time_ms());
  co_return std::move(*decided);
}

}  // namespace weir::server
