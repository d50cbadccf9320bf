#include "weir/backup/groups.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "weir/admin/group_requests.h"
#include "weir/base/amounts.h"
#include "weir/base/retention_readers.h"
#include "weir/base/sink_id.h"
#include "weir/base/text.h"
#include "weir/protocol/describe_configs.h"
#include "weir/protocol/incremental_alter_configs.h"
#include "weir/protocol/list_config_resources.h"

namespace weir::backup {
namespace {

constexpr auto kGroupResourceType = static_cast<int8_t>(client::ResourceType::kGroup);
constexpr int8_t kGroupConfigSource = 8;
constexpr int16_t kDescribeGroupsVersionOfKafka4 = 6;  // the first release with group configurations

Task<Result<bool>> supports_api(ClientContext* context, protocol::ApiKey api, int16_t version) {
  WEIR_CO_TRY(const client::ConnectionPtr broker, co_await context->cluster.any_broker(context->patience()));
  co_return broker->version_of(api).value_or(0) >= version;
}

Task<Result<bool>> supports_group_configs(ClientContext* context) {
  return supports_api(context, protocol::ApiKey::kDescribeGroups, kDescribeGroupsVersionOfKafka4);
}

template <typename Row>
Result<void> group_config_outcome(const std::vector<Row>& rows) {
  if (rows.size() != 1) return fail(ErrorCode::kMalformedFrame, "the response does not match the request");
  if (rows[0].error_code == ErrorCode::kNone) return {};
  return fail(rows[0].error_code, rows[0].error_message.value_or(std::string(name_of(rows[0].error_code))));
}

Error group_config_error(const std::string& group, const Error& error) {
  if (error.code() != ErrorCode::kGroupAuthorizationFailed)
    return error.within(fmt::format("configuration of group \"{}\"", group));
  return Error(ErrorCode::kPermissionDenied,
               fmt::format("the restore needs the \"alter-configs\" permission on group \"{}\"\n"
                           "use --no-groups, or have it granted with: weir acl allow USER alter-configs group NAME",
                           group));
}

Task<Result<SavedConfigs>> read_group_overrides(ClientContext* context, std::string group) {
  protocol::DescribeConfigsRequest request;
  request.resources.push_back(
      {.resource_type = kGroupResourceType, .resource_name = std::move(group), .configuration_keys = std::nullopt});
  WEIR_CO_TRY(const auto response, co_await context->cluster.call_any(std::move(request), context->patience()));
  WEIR_CO_CHECK(group_config_outcome(response.results));
  SavedConfigs overrides;
  for (const auto& entry : response.results[0].configs) {
    if (entry.config_source == kGroupConfigSource && entry.value) overrides.emplace_back(entry.name, *entry.value);
  }
  std::ranges::sort(overrides);
  co_return overrides;
}

Task<Result<void>> set_group_overrides(ClientContext* context, std::string group, SavedConfigs overrides, bool validate_only) {
  protocol::IncrementalAlterConfigsRequest request;
  request.validate_only = validate_only;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = kGroupResourceType;
  resource.resource_name = std::move(group);
  for (const auto& [name, value] : overrides) resource.configs.push_back({.name = name, .value = value});
  WEIR_CO_TRY(const auto response, co_await context->cluster.call_any(std::move(request), context->patience()));
  co_return group_config_outcome(response.responses);
}

// A group can have a configuration before it exists. Returns `existing` if the configured groups cannot be listed.
Task<Result<std::set<std::string>>> list_configured_groups(ClientContext* context, std::set<std::string> existing,
                                                           Manifest* manifest) {
  WEIR_CO_TRY(const bool can_list, co_await supports_api(context, protocol::ApiKey::kListConfigResources, 1));
  if (!can_list) {
    manifest->group_warnings.emplace_back(
        "the backup lacks any configurations of groups that did not exist yet; listing them needs Kafka 4.1");
    co_return existing;
  }
  protocol::ListConfigResourcesRequest request;
  request.resource_types.push_back(kGroupResourceType);
  WEIR_CO_TRY(const auto response, co_await context->cluster.call_any(std::move(request), context->patience()));
  if (response.error_code == ErrorCode::kClusterAuthorizationFailed) {
    manifest->omissions.emplace_back(
        "the backup has only the existing groups that its user may describe; listing all group configurations needs the "
        "\"describe-configs\" permission on the cluster; use --no-groups to omit all groups");
    co_return existing;
  }
  if (response.error_code != ErrorCode::kNone)
    co_return fail(Error(response.error_code).within("cannot list group configurations"));
  std::set<std::string> names;
  for (const auto& resource : response.config_resources) names.insert(resource.resource_name);
  co_return names;
}

Task<Result<void>> back_up_group_configs(ClientContext* context, std::set<std::string> existing, Manifest* manifest) {
  WEIR_CO_TRY(const bool is_supported, co_await supports_group_configs(context));
  if (!is_supported) co_return Result<void>();
  WEIR_CO_TRY(const auto names, co_await list_configured_groups(context, std::move(existing), manifest));
  for (const std::string& name : names) {
    Result<SavedConfigs> overrides = co_await read_group_overrides(context, name);
    if (overrides && !overrides->empty()) manifest->group_configs[name] = std::move(*overrides);
    if (overrides) continue;
    const ErrorCode code = overrides.error().code();
    const bool is_denied = code == ErrorCode::kGroupAuthorizationFailed;
    if (!is_denied && code != ErrorCode::kInvalidRequest) co_return fail(group_config_error(name, overrides.error()));
    std::vector<std::string>& messages = is_denied ? manifest->omissions : manifest->group_warnings;
    messages.push_back(fmt::format(
        "group \"{}\": its configuration is not in the backup: {}", name,
        is_denied ? "reading it needs the \"describe-configs\" permission on the group" : overrides.error().message()));
  }
  co_return Result<void>();
}

// Returns why the cluster rejects the options, or an empty string.
Task<Result<std::string>> validate_group_overrides(ClientContext* context, std::string group, SavedConfigs overrides) {
  const Result<void> valid = co_await set_group_overrides(context, std::move(group), std::move(overrides), true);
  if (valid) co_return std::string();
  const ErrorCode code = valid.error().code();
  if (code != ErrorCode::kInvalidConfig && code != ErrorCode::kInvalidRequest && code != ErrorCode::kPolicyViolation &&
      code != ErrorCode::kUnsupportedVersion)
    co_return fail(valid.error());
  co_return admin::reason_of(valid.error());
}

Task<Result<void>> plan_group_config(ClientContext* context, std::string group, Manifest* manifest, bool overwrite) {
  SavedConfigs& options = manifest->group_configs.at(group);
  const auto warn = [&](const SavedConfigs::value_type& option, std::string_view reason) {
    manifest->group_warnings.push_back(
        fmt::format("group \"{}\": skipped option {}={}, {}", group, option.first, option.second, reason));
  };
  WEIR_CO_TRY(const bool is_supported, co_await supports_group_configs(context));
  if (!is_supported) {
    for (const auto& option : std::exchange(options, {})) warn(option, "because group configurations need Kafka 4.0");
    co_return Result<void>();
  }
  WEIR_CO_TRY(const SavedConfigs current, co_await read_group_overrides(context, group));
  std::erase_if(options, [&](const auto& option) {
    const auto found = std::ranges::find(current, option.first, &SavedConfigs::value_type::first);
    if (overwrite || found == current.end() || *found == option) return false;
    warn(option, fmt::format("because it is already set to \"{}\"", found->second));
    return true;
  });
  WEIR_CO_TRY(const std::string whole, co_await validate_group_overrides(context, group, options));
  if (whole.empty()) co_return Result<void>();
  const SavedConfigs wanted = std::exchange(options, {});
  for (const auto& option : wanted) {
    options.push_back(option);
    WEIR_CO_TRY(const std::string reason, co_await validate_group_overrides(context, group, options));
    if (reason.empty()) continue;
    options.pop_back();
    warn(option, "which this cluster rejects: " + reason);
  }
  co_return Result<void>();
}

}  // namespace

Task<Result<void>> back_up_groups(ClientContext* context, Manifest* manifest) {
  client::GroupAdmin groups(context->cluster);
  WEIR_CO_TRY(const auto listed, co_await groups.list(context->patience()));
  std::set<std::string> existing;
  for (const client::ListedGroup& group : listed) {
    if (is_sink_id(group.name)) continue;
    if (!is_sql_reader_group(group.name)) existing.insert(group.name);
    const bool is_share = ascii_lower(group.type) == "share";
    const auto offsets = co_await admin::read_group_offsets(&context->cluster, group.name, is_share, context->patience());
    if (!offsets && is_share && offsets.error().code() == ErrorCode::kUnsupportedVersion) {
      manifest->group_warnings.push_back(fmt::format("share group \"{}\": its start offsets are not in the backup: {}",
                                                     group.name, admin::reason_of(offsets.error())));
      continue;
    }
    if (!offsets) co_return fail(offsets.error().within(fmt::format("offsets of group \"{}\"", group.name)));
    manifest->groups.push_back({group.name, {}, is_share});
    for (const auto& [key, committed] : offsets->committed)
      manifest->groups.back().positions.push_back({key.topic, key.index.value(), committed.offset.value(), committed.metadata});
  }
  co_return co_await back_up_group_configs(context, std::move(existing), manifest);
}

void keep_holding_sql_groups(Manifest& manifest) {
  for (BackupGroup& group : manifest.groups) {
    if (!is_sql_reader_group(group.name)) continue;
    std::erase_if(group.positions, [&](const BackupPosition& position) {
      const auto topic = std::ranges::find(manifest.topics, position.topic, &BackupTopic::name);
      if (topic == manifest.topics.end()) return true;
      const auto readers = std::ranges::find(topic->configs, kRetentionReadersOption, &SavedConfigs::value_type::first);
      return readers == topic->configs.end() || !RetentionReaders(readers->second).covers(group.name);
    });
    for (BackupPosition& position : group.positions) position.offset = 0;
  }
}

void omit_unrelated_group_configs(Manifest& manifest, std::vector<std::string>& warnings) {
  const size_t omitted = std::erase_if(manifest.group_configs, [&](const auto& entry) {
    return std::ranges::find(manifest.groups, entry.first, &BackupGroup::name) == manifest.groups.end();
  });
  if (omitted == 0) return;
  warnings.push_back(
      fmt::format("--topic omitted the configuration of {} without offsets in the selected topics", counted(omitted, "group")));
}

Task<Result<void>> plan_groups(ClientContext* context, Manifest* manifest, bool overwrite) {
  for (BackupGroup& group : manifest->groups) {
    if (!group.is_share) continue;
    const auto offsets = co_await admin::read_group_offsets(&context->cluster, group.name, true, context->patience());
    if (offsets || offsets.error().code() != ErrorCode::kUnsupportedVersion) continue;  // plan_restore() checks the group
    manifest->group_warnings.push_back(fmt::format(
        "share group \"{}\": skipped its start offsets, because share groups are not enabled in this cluster", group.name));
    group.positions.clear();
  }
  std::erase_if(manifest->groups, [](const BackupGroup& group) { return group.positions.empty(); });
  for (const auto& entry : manifest->group_configs) {
    const Result<void> planned = co_await plan_group_config(context, entry.first, manifest, overwrite);
    if (!planned) co_return fail(group_config_error(entry.first, planned.error()));
  }
  std::erase_if(manifest->group_configs, [](const auto& entry) { return entry.second.empty(); });
  co_return Result<void>();
}

Task<Result<void>> restore_group_configs(ClientContext* context, const Manifest* manifest) {
  for (const auto& [group, overrides] : manifest->group_configs) {
    const Result<void> done = co_await set_group_overrides(context, group, overrides, false);
    if (!done) co_return fail(group_config_error(group, done.error()));
  }
  co_return Result<void>();
}

std::string groups_summary(const Manifest& manifest) {
  const size_t configured = manifest.group_configs.size();
  return fmt::format("offsets of {}{}", counted(manifest.groups.size(), "group"),
                     configured == 0 ? "" : ", " + counted(configured, "group configuration"));
}

}  // namespace weir::backup
