#include "weir/server/handlers/config_changes.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "weir/metadata/controller/configs.h"
#include "weir/metadata/dynamic_options.h"
#include "weir/server/config_validator.h"
#include "weir/server/handlers/handlers.h"

namespace weir::server {
namespace {

constexpr auto kBrokerResourceType = static_cast<int8_t>(metadata::ConfigResourceType::kBroker);

// This broker's dynamic configuration after a request, and the keys that the request touches.
struct OwnConfigChange {
  metadata::ConfigMap proposed;
  std::vector<std::string> keys;
};

// Runs the controller's decision on the local image. This also applies Weir's rules under an Apache Kafka controller.
template <typename Changes, typename Resource>
Result<OwnConfigChange> preview_own_change(const HandlerContext& context, const Resource& resource) {
  Changes alone;
  alone.resources.push_back(resource);
  const metadata::ControllerContext local{context.image(), context.services().static_config, context.self(),
                                          context.services().environment.random, context.image().offset};
  const auto decision = [&] {
    if constexpr (std::is_same_v<Changes, protocol::AlterConfigsRequest>) {
      return metadata::alter_configs(local, alone);
    } else {
      return metadata::incremental_alter_configs(local, alone);
    }
  }();
  const auto& result = decision.response.responses.front();
  if (result.error_code != ErrorCode::kNone) return fail(result.error_code, result.error_message.value_or(""));
  OwnConfigChange change{context.image().config({metadata::ConfigResourceType::kBroker, resource.resource_name}), {}};
  for (const auto& config : resource.configs) change.keys.push_back(config.name);
  for (const metadata::MetadataRecord& record : decision.records) {
    const auto* const config = record.as<protocol::ConfigRecord>();
    if (config == nullptr) continue;
    change.keys.push_back(config->name);
    if (config->value) {
      change.proposed.set(config->name, *config->value);
    } else {
      change.proposed.erase(config->name);
    }
  }
  return change;
}

// A broker that forwards a request to the controller listener has validated it. Keys can be deleted anywhere, so that the
// configuration of a broker that is down can be repaired.
template <typename Resource>
Result<void> check_other_broker(const HandlerContext& context, const Resource& resource) {
  if (context.on_controller() || resource.resource_name.empty()) return {};
  for (const auto& config : resource.configs) {
    constexpr int8_t kDelete = 1;
    if constexpr (requires { config.config_operation; }) {
      if (config.config_operation == kDelete) continue;
    }
    if (config.name != metadata::kCordonedLogDirs && !metadata::dynamic_tls_key(config.name)) continue;
    return fail(ErrorCode::kInvalidRequest,
                fmt::format("broker {} cannot validate {} of broker {}; send the request to that broker", context.self(),
                            config.name, resource.resource_name));
  }
  return {};
}

template <typename Response, typename Resource>
void add_config_failure(Response& response, const Resource& resource, const Error& error) {
  response.responses.push_back({.error_code = error.code(),
                                .error_message = error.message(),
                                .resource_type = resource.resource_type,
                                .resource_name = resource.resource_name});
}

template <typename Changes>
Task<typename Changes::Response> validate_and_forward(HandlerContext& context, Changes request) {
  using Response = Changes::Response;
  ConfigValidator* const validator = context.services().config_validator;
  const std::string self = fmt::format("{}", context.self());
  const auto is_own = [&self](const auto& one) { return one.resource_type == kBrokerResourceType && one.resource_name == self; };
  const bool is_named_once = std::ranges::count_if(request.resources, is_own) == 1;  // the controller rejects duplicates
  Response response;
  std::optional<OwnConfigChange> own;
  auto requested = std::exchange(request.resources, {});
  for (auto& resource : requested) {
    Result<void> checked;
    if (!is_own(resource)) {
      if (resource.resource_type == kBrokerResourceType) checked = check_other_broker(context, resource);
    } else if (is_named_once && validator != nullptr) {
      Result<OwnConfigChange> change = preview_own_change<Changes>(context, resource);
      if (change) {
        checked = co_await validator->validate(change->proposed, change->keys);
        if (checked) own = std::move(*change);
      } else {
        checked = fail(change.error());
      }
    }
    if (checked) {
      request.resources.push_back(std::move(resource));
    } else {
      add_config_failure(response, resource, checked.error());
    }
  }
  if (request.resources.empty()) co_return response;
  Result<Response> decided = co_await context.controller().send(request, context.for_controller());
  if (!decided) {
    for (const auto& resource : request.resources) add_config_failure(response, resource, decided.error());
    co_return response;
  }
  const auto result = std::ranges::find_if(decided->responses, is_own);
  const bool is_committed =
      !request.validate_only && result != decided->responses.end() && result->error_code == ErrorCode::kNone;
  if (own && is_committed) co_await validator->wait_until_applied(own->proposed, own->keys, context.request().stop);
  std::ranges::move(response.responses, std::back_inserter(decided->responses));
  co_return std::move(*decided);
}

}  // namespace

// AlterConfigs 0-2: replaces the whole configuration of each resource.
Task<protocol::AlterConfigsResponse> alter_configs(HandlerContext& context, const protocol::AlterConfigsRequest& request) {
  return validate_and_forward(context, request);
}

Task<protocol::IncrementalAlterConfigsResponse> change_configs(HandlerContext& context,
                                                               protocol::IncrementalAlterConfigsRequest request) {
  return validate_and_forward(context, std::move(request));
}

}  // namespace weir::server
