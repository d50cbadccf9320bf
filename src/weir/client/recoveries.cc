#include "weir/client/recoveries.h"

#include "weir/client/admin.h"
#include "weir/protocol/describe_configs.h"

namespace weir::client {

Task<Result<Recoveries>> read_recoveries(Cluster& cluster, Patience patience) {
  protocol::DescribeConfigsRequest request;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = static_cast<int8_t>(ResourceType::kBroker);
  resource.configuration_keys = {std::string(kRecoveryStateKey)};
  WEIR_CO_TRY(auto response, co_await cluster.call_any(std::move(request), patience));
  TextMap entries;
  for (auto& result : response.results) {
    if (result.error_code != ErrorCode::kNone) co_return fail(result.error_code, result.error_message.value_or(""));
    for (auto& config : result.configs) entries[config.name] = std::move(config.value).value_or("");
  }
  co_return parse_recoveries(entries);
}

Task<Result<void>> store_recovery_entries(Cluster& cluster, TextMap entries, Patience patience) {
  std::vector<ConfigChange> changes;
  for (auto& [key, value] : entries) changes.push_back({key, std::move(value)});
  const Resource all_brokers{ResourceType::kBroker, ""};
  Admin admin(cluster);
  for (int attempt = 0;; ++attempt) {
    const Result<void> stored = co_await admin.alter_configs(all_brokers, changes, patience);
    if (stored || reaction_to(stored.error().code()) == Reaction::kFail) co_return stored;
    WEIR_CO_CHECK(co_await cluster.back_off(attempt, stored.error(), patience));
  }
}

}  // namespace weir::client
