#include "weir/node/http/metadata_state.h"

#include "weir/metadata/reserved_keys.h"
#include "weir/protocol/incremental_alter_configs.h"

namespace weir::node {

using metadata::kConsoleStatePrefix;

Task<Result<MetadataState::Values>> MetadataState::load() {
  Values values;
  for (const auto& [name, value] : metadata_.image()->config({metadata::ConfigResourceType::kBroker, ""})) {
    if (name.starts_with(kConsoleStatePrefix)) values[name.substr(kConsoleStatePrefix.size())] = value;
  }
  co_return values;
}

Task<Result<void>> MetadataState::store(Changes changes) {
  constexpr int8_t kSetValue = 0;
  constexpr int8_t kDeleteValue = 1;
  protocol::IncrementalAlterConfigsRequest request;
  auto& all_brokers = request.resources.emplace_back();
  all_brokers.resource_type = static_cast<int8_t>(metadata::ConfigResourceType::kBroker);
  for (const auto& [name, value] : changes)
    all_brokers.configs.push_back({std::string(kConsoleStatePrefix) + name, value ? kSetValue : kDeleteValue, value});
  WEIR_CO_TRY(const auto response, co_await metadata_.send(request, {Deadline::at(executor_.now() + kTimeout), stop_}));
  for (const auto& result : response.responses) {
    if (result.error_code != ErrorCode::kNone) co_return fail(result.error_code, result.error_message.value_or(""));
  }
  co_return Result<void>();
}

}  // namespace weir::node
