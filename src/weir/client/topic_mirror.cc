#include "weir/client/topic_mirror.h"

#include "weir/client/admin.h"
#include "weir/protocol/describe_configs.h"
#include "weir/protocol/weir/mirror_state.h"

namespace weir::client {

Task<Result<std::string>> mirror_of_topic(Cluster& cluster, std::string topic, Patience patience) {
  const std::string key = "weir.mirror.state";  // returned only if it is requested by name
  protocol::DescribeConfigsRequest request;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = static_cast<int8_t>(ResourceType::kTopic);
  resource.resource_name = std::move(topic);
  resource.configuration_keys = {key};
  WEIR_CO_TRY(const auto response, co_await cluster.call_any(std::move(request), patience));
  for (const auto& result : response.results) {
    if (result.error_code != ErrorCode::kNone) co_return fail(result.error_code);
    for (const auto& config : result.configs) {
      if (config.name != key || !config.value || config.value->empty()) continue;
      const MirrorTopic state = MirrorTopic::decode(*config.value);
      if (state.is_read_only()) co_return state.mirror;
    }
  }
  co_return std::string();
}

}  // namespace weir::client
