// DescribeConfigs 1-4: every option of a resource, with its value, where it comes from, and on request its synonyms (in order
// of precedence) and documentation (3+).
//   Topics, this broker, the default of all brokers (name ""), groups, client metrics. A broker answers for itself only.
//   Null or empty keys: all; otherwise those named, unknown ones left out. Sensitive values are null.
//   A request of a few bytes a resource may not have an answer of gigabytes: resources beyond kRowsMax are INVALID_REQUEST.
//   A request with one mirror resource returns the status of mirrors.
#include <algorithm>

#include "weir/protocol/weir/mirror_wire.h"
#include "weir/base/topic_name.h"
#include "weir/metadata/describe_configs.h"
#include "weir/metadata/mirrors.h"
#include "weir/metadata/recoveries.h"
#include "weir/protocol/describe_configs.h"
#include "weir/server/handlers/handlers.h"
#include "weir/server/mirror_requests.h"

namespace weir::server {
namespace {

using metadata::ConfigResourceType;
using protocol::DescribeConfigsRequest;
using protocol::DescribeConfigsResponse;
using ResourceAnswer = DescribeConfigsResponse::DescribeConfigsResult;

constexpr size_t kRowsMax = 1'000'000;  // options and synonyms in one answer

// The options of one resource. Errors: kUnknownTopicOrPartition, kInvalidTopicException, kInvalidRequest.
Result<std::vector<metadata::DescribedConfig>> describe(const HandlerContext& context, int8_t type, const std::string& name) {
  const BrokerId self = context.self();
  const metadata::ConfigContext config = context.config();
  switch (static_cast<ConfigResourceType>(type)) {
    case ConfigResourceType::kTopic:
      if (!is_topic_name(name)) return fail(ErrorCode::kInvalidTopicException, fmt::format("invalid topic name \"{}\"", name));
      if (context.image().topic(name) == nullptr) return fail(ErrorCode::kUnknownTopicOrPartition);
      return describe_topic_config(config, context.image().topic_config(name));
    case ConfigResourceType::kBroker:
      if (name.empty()) return describe_broker_defaults(config);
      if (name == fmt::format("{}", self)) return describe_broker_config(config);
      return fail(ErrorCode::kInvalidRequest, fmt::format("broker {} cannot describe broker \"{}\"; send the request to that broker, or use \"\" for the cluster-wide defaults", self, name));
    case ConfigResourceType::kGroup:
      if (name.empty()) return fail(ErrorCode::kInvalidRequest, "the group name must not be empty");
      return describe_group_config(config, name);
    case ConfigResourceType::kClientMetrics:
      if (name.empty()) return fail(ErrorCode::kInvalidRequest, "the client metrics subscription name must not be empty");
      return describe_client_metrics_config(config, name);
    case ConfigResourceType::kBrokerLogger:
      return fail(ErrorCode::kInvalidRequest, "describing broker loggers is not supported; the log level is set when the broker starts");
  }
  return fail(ErrorCode::kInvalidRequest, fmt::format("unsupported configuration resource type {}", type));
}

DescribeConfigsResponse::DescribeConfigsResourceResult row_of(const metadata::DescribedConfig& option, const DescribeConfigsRequest& request) {
  DescribeConfigsResponse::DescribeConfigsResourceResult row;
  row.name = option.name;
  row.value = option.value;
  row.read_only = option.read_only;
  row.config_source = static_cast<int8_t>(option.source);
  row.is_sensitive = option.sensitive;
  row.config_type = static_cast<int8_t>(option.type);
  row.documentation.reset();
  if (request.include_documentation) row.documentation = std::string(option.doc);
  if (request.include_synonyms) {
    for (const metadata::ConfigSynonym& synonym : option.synonyms) {
      row.synonyms.push_back({.name = synonym.name, .value = synonym.value, .source = static_cast<int8_t>(synonym.source)});
    }
  }
  return row;
}

Task<void> describe_mirror_resource(HandlerContext& context, ResourceAnswer& answer) {
  Result<std::string> text = fail(ErrorCode::kNotController, "this node is not a running broker");
  if (MirrorRequests* const mirrors = context.services().mirrors) {
    // may() would record a denial.
    const bool may_alter = (context.operations(security::kCluster) & (1 << static_cast<int>(security::Operation::kAlter))) != 0;
    text = co_await mirrors->describe(answer.resource_type, answer.resource_name, may_alter, context.request().stop);
  }
  if (text) {
    add_mirror_message(answer.configs, "status", *text);
  } else {
    answer.error_code = text.error().code();
    answer.error_message = text.error().message().substr(0, kMirrorValueBytesMax);
  }
}

void add_mirror_topic_state(const metadata::MetadataImage& image, const std::vector<std::string>& keys, ResourceAnswer& answer) {
  if (std::ranges::count(keys, kMirrorTopicKey) == 0) return;
  auto state = metadata::find_mirror_topic(image, image.topic(answer.resource_name)->id);
  const auto importer = metadata::find_schema_importer(image, answer.resource_name);
  if (importer && !(state && state->is_read_only())) {  // makes the registry read-only
    if (!state) state.emplace();
    state->mirror = importer->name;
    state->phase = MirrorPhase::kMirroring;
  }
  if (!state) return;
  add_mirror_message(answer.configs, kMirrorTopicKey, state->encode());
  answer.configs.back().read_only = true;
  answer.configs.back().config_source = static_cast<int8_t>(metadata::ConfigSource::kDefault);
}

void add_recovery_state(const metadata::MetadataImage& image, const std::vector<std::string>& keys, ResourceAnswer& answer) {
  if (std::ranges::count(keys, kRecoveryStateKey) == 0) return;
  for (auto& [key, value] : metadata::find_recovery_entries(image)) {
    auto& row = answer.configs.emplace_back();
    row.name = key;
    row.value = std::move(value);
    row.config_source = static_cast<int8_t>(metadata::ConfigSource::kDynamicDefaultBroker);
  }
}

}  // namespace

Task<DescribeConfigsResponse> describe_configs(HandlerContext& context, const DescribeConfigsRequest& request) {
  DescribeConfigsResponse response;
  size_t rows = 0;
  for (const auto& resource : request.resources) {
    ResourceAnswer& answer = response.results.emplace_back();
    answer.resource_type = resource.resource_type;
    answer.resource_name = resource.resource_name;
    answer.error_message.reset();
    if (is_mirror_resource(resource.resource_type) && request.resources.size() == 1) {
      co_await describe_mirror_resource(context, answer);
      continue;
    }
    if (rows > kRowsMax) {
      answer.error_code = ErrorCode::kInvalidRequest;
      answer.error_message = "too many options for one response; request fewer resources";
      continue;
    }
    const auto options = describe(context, resource.resource_type, resource.resource_name);
    if (!options) {
      answer.error_code = options.error().code();
      answer.error_message = options.error().message();
      continue;
    }
    if (resource.resource_type == static_cast<int8_t>(ConfigResourceType::kTopic) && resource.configuration_keys)
      add_mirror_topic_state(context.image(), *resource.configuration_keys, answer);
    if (resource.resource_type == static_cast<int8_t>(ConfigResourceType::kBroker) && resource.configuration_keys && request.resources.size() == 1)
      add_recovery_state(context.image(), *resource.configuration_keys, answer);
    for (const metadata::DescribedConfig& option : *options) {
      const auto& keys = resource.configuration_keys;
      if (keys && !keys->empty() && std::ranges::find(*keys, option.name) == keys->end()) continue;
      answer.configs.push_back(row_of(option, request));
      rows += 1 + answer.configs.back().synonyms.size();
    }
  }
  co_return response;
}

}  // namespace weir::server
