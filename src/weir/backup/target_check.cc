#include "weir/backup/target_check.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "weir/admin/group_requests.h"
#include "weir/base/amounts.h"
#include "weir/base/node_state_topics.h"
#include "weir/base/parse_prefix.h"
#include "weir/base/retention_readers.h"
#include "weir/client/admin_cluster.h"
#include "weir/command/words.h"
#include "weir/engine/topic_names.h"
#include "weir/protocol/create_topics.h"
#include "weir/protocol/describe_configs.h"
#include "weir/protocol/describe_groups.h"
#include "weir/protocol/describe_log_dirs.h"
#include "weir/protocol/incremental_alter_configs.h"
#include "weir/protocol/weir/mirror_wire.h"

namespace weir::backup {
namespace {

constexpr size_t kProbePrefixBytesMax = 200;     // leaves room for a suffix within the 249 bytes of a topic name
constexpr uint64_t kProduceOverheadBytes = 512;  // of a request with one batch
constexpr int16_t kMetadataOperationsVersion = 8;
constexpr int16_t kGroupOperationsVersionMin = 3;
constexpr int16_t kGroupOperationsVersionMax = 5;  // later versions omit them for a group that does not exist
constexpr int32_t kUnknownOperations = INT32_MIN;

struct AclOperation {
  int bit;
  std::string_view name;
};
constexpr AclOperation kReadOperation{3, "read"};
constexpr AclOperation kWriteOperation{4, "write"};
constexpr AclOperation kCreateOperation{5, "create"};
constexpr AclOperation kDeleteOperation{6, "delete"};
constexpr AclOperation kDescribeOperation{8, "describe"};
constexpr AclOperation kAlterConfigsOperation{11, "alter-configs"};

bool has_operation(int32_t allowed, AclOperation operation) {
  return (static_cast<uint32_t>(allowed) >> operation.bit & 1U) != 0;
}

Result<void> require_operation(int32_t allowed, AclOperation operation, std::string_view type, std::string_view name) {
  if (allowed == kUnknownOperations || has_operation(allowed, operation)) return {};
  return fail(ErrorCode::kPermissionDenied, fmt::format("the restore needs the \"{0}\" permission on {1} \"{2}\"\n"
                                                        "an administrator can grant it with: weir acl allow USER {0} {1} NAME",
                                                        operation.name, type, name));
}

bool is_rejected_option(const Result<void>& result) { return !result && result.error().code() == ErrorCode::kInvalidConfig; }

class TargetCheck {
 public:
  TargetCheck(ClientContext& context, RestoreInput input) : context_(context), input_(input) {}

  Task<Result<RestorePlan>> run() {
    WEIR_CO_TRY(const auto requested, command::parse_options(input_.args.configs));
    for (const auto& [name, value] : requested) {
      const std::string topic = name.substr(0, name.find(':'));
      if (topic != name && std::ranges::count(input_.manifest.topics, topic, &BackupTopic::name) == 0)
        co_return fail(ErrorCode::kInvalidArgument, fmt::format("--config names topic \"{}\", which is not restored", topic));
    }
    WEIR_CO_CHECK(co_await check_topic_permissions());
    WEIR_CO_CHECK(co_await check_mirrored_topics());
    co_await read_brokers();
    const auto knows_recoveries = [](const TopicConfigs& options) { return options.contains("weir.sql.hold"); };
    plan_.records_recovery = !broker_options_.empty() && std::ranges::all_of(broker_options_, knows_recoveries);
    if (input_.args.overwrite && !input_.existing.empty() && has_broker_option("delete.topic.enable", "false"))
      co_return fail(ErrorCode::kTopicDeletionDisabled, "cannot overwrite topics, because delete.topic.enable is false");
    for (const BackupTopic& topic : input_.manifest.topics) {
      requested_ = requested_configs(topic, {requested.begin(), requested.end()});
      const Result<void> planned = co_await plan_topic(&topic);
      if (!planned && planned.error().code() == ErrorCode::kPermissionDenied) co_return fail(planned.error());
      if (!planned)
        co_return fail(planned.error().within(fmt::format("topic \"{}\"", topic.name)).about(ErrorResource::kTopic, topic.name));
    }
    for (const BackupGroup& group : input_.manifest.groups) WEIR_CO_CHECK(co_await check_group(&group));
    WEIR_CO_CHECK(co_await check_disk_space());
    input_.schemas.describe(input_.records, messages_);
    plan_.notes = messages_.notes.lines();
    plan_.warnings = messages_.warnings.lines();
    co_return std::move(plan_);
  }

 private:
  // For information that is optional. A broker that has just failed is still listed.
  client::Patience briefly() const {
    return {Deadline::at(context_.env.executor.now() + command::kFirstContactTimeout), context_.stop};
  }

  Task<void> read_brokers() {
    client::ClusterAdmin admin(context_.cluster);
    const auto registered = co_await admin.brokers(context_.patience());
    live_brokers_ = context_.cluster.brokers();
    broker_count_ = registered ? registered->size() : live_brokers_.size();  // brokers that are down count
    for (const client::Broker& broker : live_brokers_) {
      const client::Resource resource{client::ResourceType::kBroker, std::to_string(broker.id.value())};
      const auto entries = co_await context_.admin.describe_configs(resource, briefly());
      if (!entries) continue;
      TopicConfigs& options = broker_options_.emplace_back();
      for (const client::ConfigEntry& entry : *entries) {
        if (entry.value) options[entry.name] = *entry.value;
      }
    }
  }

  bool has_broker_option(const std::string& name, std::string_view value) const {
    return std::ranges::any_of(broker_options_,
                               [&](const TopicConfigs& options) { return options.contains(name) && options.at(name) == value; });
  }

  // The lowest value among the brokers; UINT64_MAX if unknown.
  uint64_t broker_limit(std::string_view name) const {
    uint64_t limit = UINT64_MAX;
    for (const TopicConfigs& options : broker_options_) {
      const auto found = options.find(name);
      if (found == options.end()) continue;
      const auto value = parse_prefix<uint64_t>(found->second, UINT64_MAX);
      limit = std::min(limit, value);
    }
    return limit;
  }

  bool frees_disk_by_tiering(const TopicConfigs& configs) const {
    const auto is_limited = [&](const std::string& name) {
      return configs.contains(name) ? !configs.at(name).starts_with('-') : broker_limit("log." + name) != UINT64_MAX;
    };
    const auto enabled = configs.find("remote.storage.enable");
    return enabled != configs.end() && enabled->second == "true" &&
           (is_limited("local.retention.ms") || is_limited("local.retention.bytes"));
  }

  Task<Result<void>> check_topic_permissions() {
    WEIR_CO_TRY(const client::ConnectionPtr broker, co_await context_.cluster.any_broker(context_.patience()));
    const bool is_supported = broker->version_of(protocol::ApiKey::kMetadata).value_or(0) >= kMetadataOperationsVersion;
    if (!is_supported) co_return Result<void>();
    protocol::MetadataRequest request;
    request.allow_auto_topic_creation = false;
    request.include_topic_authorized_operations = true;
    request.topics.emplace();
    for (const BackupTopic& topic : input_.manifest.topics) request.topics->emplace_back().name = topic.name;
    if (input_.schemas.is_merged()) request.topics->emplace_back().name = registry::kSchemasTopic;
    std::set<std::string> with_offsets;
    for (const BackupGroup& group : input_.manifest.groups) {
      for (const BackupPosition& position : group.positions) with_offsets.insert(position.topic);
    }
    WEIR_CO_TRY(const auto response, co_await context_.cluster.call_any(std::move(request), context_.patience()));
    for (const auto& topic : response.topics) {
      const std::string name = topic.name.value_or("");
      const int32_t allowed = topic.topic_authorized_operations;
      if (topic.error_code == ErrorCode::kTopicAuthorizationFailed)
        co_return require_operation(0, kDescribeOperation, "topic", name);
      WEIR_CO_CHECK(require_operation(allowed, kWriteOperation, "topic", name));
      WEIR_CO_CHECK(require_operation(allowed, kAlterConfigsOperation, "topic", name));
      if (with_offsets.contains(name) || (input_.args.resume && input_.existing.contains(name)))
        WEIR_CO_CHECK(require_operation(allowed, kReadOperation, "topic", name));
      if (input_.args.overwrite && input_.existing.contains(name))
        WEIR_CO_CHECK(require_operation(allowed, kDeleteOperation, "topic", name));
    }
    co_return Result<void>();
  }

  Task<Result<void>> check_mirrored_topics() {
    protocol::DescribeConfigsRequest request;
    const auto add = [&](std::string_view topic) {
      auto& resource = request.resources.emplace_back();
      resource.resource_type = static_cast<int8_t>(client::ResourceType::kTopic);
      resource.resource_name = topic;
      resource.configuration_keys = {std::string(kMirrorTopicKey)};
    };
    for (const auto& [name, id] : input_.existing) add(name);
    if (input_.schemas.adds_records()) add(registry::kSchemasTopic);
    if (input_.writes_catalog) add(engine::TopicNames("").catalog());
    if (request.resources.empty()) co_return Result<void>();
    WEIR_CO_TRY(const auto response, co_await context_.cluster.call_any(std::move(request), context_.patience()));
    for (const auto& result : response.results) {
      for (const auto& entry : result.configs) {
        if (entry.name != kMirrorTopicKey || !entry.value) continue;
        const MirrorTopic state = MirrorTopic::decode(*entry.value);
        if (!state.is_read_only()) continue;
        co_return fail(ErrorCode::kPolicyViolation,
                       fmt::format("cannot restore topic \"{0}\", which is a read-only copy of mirror \"{1}\"\n"
                                   "select other topics with --topic, or run weir mirror promote {1} first",
                                   result.resource_name, state.mirror));
      }
    }
    co_return Result<void>();
  }

  // Returns the defaults of the new topic, if the cluster reports them.
  Task<Result<TargetDefaults>> validate_creation(std::string name, TopicConfigs configs) {
    protocol::CreateTopicsRequest request;
    request.validate_only = true;
    auto& wanted = request.topics.emplace_back();
    wanted.name = std::move(name);
    wanted.num_partitions = partitions_;
    wanted.replication_factor = replicas_;
    for (const auto& [option, value] : configs) wanted.configs.push_back({.name = option, .value = value});
    const client::Patience patience = context_.patience();
    for (int attempt = 0;; ++attempt) {
      WEIR_CO_TRY(const auto response, co_await context_.cluster.call_any(request, patience));
      if (response.topics.size() != 1) co_return fail(ErrorCode::kMalformedFrame, "the response does not match the request");
      const auto& result = response.topics.front();
      if (result.error_code == ErrorCode::kNone) {
        TargetDefaults defaults;
        if (!result.configs) co_return defaults;
        for (const auto& config : *result.configs) {
          if (config.value) defaults[config.name] = {*config.value};
        }
        co_return defaults;
      }
      const Error error = client::response_error(result.error_code, result.error_message);
      if (client::reaction_to(error.code()) == client::Reaction::kFail) co_return fail(error);
      WEIR_CO_CHECK(co_await context_.cluster.back_off(attempt, error, patience));
    }
  }

  // Chooses how validate() tests the options of the topic, and returns the defaults.
  Task<Result<TargetDefaults>> begin_validation(std::string name) {
    const bool exists = input_.existing.contains(name);
    probe_name_ = name;
    existing_overrides_.reset();
    if (!exists || input_.args.overwrite) {
      Result<TargetDefaults> created = co_await validate_creation(name, {});
      if (!created && created.error().code() == ErrorCode::kTopicAuthorizationFailed)
        WEIR_CO_CHECK(require_operation(0, kCreateOperation, "topic", name));
      // With --resume, the first attempt may have created it a moment ago.
      const bool is_taken = !created && created.error().code() == ErrorCode::kTopicAlreadyExists;
      if (!is_taken) co_return created;
    }
    // A cluster validates nothing else for a name that is taken.
    probe_name_ = fmt::format("{}-restore-{:016x}", name.substr(0, kProbePrefixBytesMax), context_.env.random.word());
    Result<TargetDefaults> probed = co_await validate_creation(probe_name_, {});
    const ErrorCode code = probed ? ErrorCode::kNone : probed.error().code();
    // ACLs or a policy may allow only the real name, or have no room for a second topic.
    if (code != ErrorCode::kTopicAuthorizationFailed && code != ErrorCode::kPolicyViolation) co_return probed;
    probe_name_ = name;
    const client::Resource resource{client::ResourceType::kTopic, name};
    WEIR_CO_TRY(const auto entries, co_await context_.admin.describe_configs(resource, context_.patience()));
    TargetDefaults defaults;
    existing_overrides_ = TopicConfigs();
    for (const client::ConfigEntry& entry : entries) {
      if (!entry.value) continue;
      if (entry.source == client::ConfigSource::kTopic) {
        existing_overrides_->emplace(entry.name, *entry.value);
        defaults[entry.name] = {};
      } else {
        defaults[entry.name] = {*entry.value};
      }
    }
    co_return defaults;
  }

  Task<Result<void>> validate(TopicConfigs configs) {
    if (existing_overrides_)
      co_return co_await replace_overrides(&context_, probe_name_, *existing_overrides_, std::move(configs), true);
    WEIR_CO_CHECK(co_await validate_creation(probe_name_, std::move(configs)));
    co_return Result<void>();
  }

  // Removes the options that the target rejects and the restore can do without. Returns them with the reasons.
  Task<Result<TopicConfigs>> remove_rejected(TopicConfigs* configs) {
    TopicConfigs reasons;
    const Result<void> whole = co_await validate(*configs);
    if (whole) co_return reasons;
    if (!is_rejected_option(whole)) co_return fail(whole.error());
    for (const auto& [name, value] : *configs) {
      if (is_required_option(name) || requested_.contains(name)) continue;
      TopicConfigs one;
      one.emplace(name, value);
      if (name == kRetentionReadersOption) one.emplace(kHoldTimeOption, "0");  // it is not valid without a limit
      const Result<void> alone = co_await validate(std::move(one));
      if (!alone && !is_rejected_option(alone)) co_return fail(alone.error());
      if (!alone) reasons[name] = fmt::format("{}={}, which this cluster rejects: {}", name, value, alone.error().message());
    }
    for (const auto& [name, reason] : reasons) configs->erase(name);
    const Result<void> rest = co_await validate(*configs);
    if (is_rejected_option(rest))
      co_return fail(ErrorCode::kInvalidConfig,
                     rest.error().message() + "\nuse --config KEY=VALUE to restore with another value");
    if (!rest) co_return fail(rest.error());
    co_return reasons;
  }

  Task<Result<void>> plan_topic(const BackupTopic* topic) {
    const RecordSummary& records = input_.records.at(topic->name);
    TopicPlan& plan = plan_.topics[topic->name];
    const auto brokers = static_cast<int16_t>(std::min<size_t>(broker_count_, INT16_MAX));
    plan.replicas = input_.args.replicas.value_or(std::min(topic->replication_factor, brokers));
    if (plan.replicas > brokers) {
      co_return fail(ErrorCode::kInvalidReplicationFactor, fmt::format("the replication factor {} exceeds the cluster's {}",
                                                                       plan.replicas, counted(broker_count_, "broker")));
    }
    partitions_ = static_cast<int32_t>(topic->partitions.size());
    replicas_ = plan.replicas;
    WEIR_CO_TRY(TargetDefaults defaults, co_await begin_validation(topic->name));
    // The controller, which has validated the request, can have another configuration file than the brokers.
    apply_broker_options(broker_options_, defaults);
    plan.restored = restored_configs(*topic, defaults, requested_, messages_);
    WEIR_CO_TRY(const TopicConfigs skipped, co_await remove_rejected(&plan.restored));
    for (const auto& [name, reason] : skipped) messages_.warnings.add(topic->name, "skipped option " + reason);
    plan.loading = loading_configs(plan, defaults, records);
    WEIR_CO_CHECK(co_await remove_rejected(&plan.loading));
    describe_plan(*topic, plan, defaults, records, context_.env.clock.wall_ms(), messages_);
    if (const int64_t required = required_replicas(plan, defaults); std::cmp_greater(required, live_brokers_.size())) {
      co_return fail(ErrorCode::kNotEnoughReplicas,
                     fmt::format("min.insync.replicas requires {} running brokers, but the cluster has {}\n"
                                 "start the other brokers, or use --replicas {}",
                                 required, live_brokers_.size(), live_brokers_.size()));
    }
    const uint64_t request_bytes = records.batch_bytes_max + kProduceOverheadBytes;
    if (const uint64_t limit = broker_limit("socket.request.max.bytes"); request_bytes > limit) {
      co_return fail(ErrorCode::kMessageTooLarge,
                     fmt::format("its largest batch exceeds socket.request.max.bytes = {}\nset that option to at least {}", limit,
                                 request_bytes));
    }
    co_return Result<void>();
  }

  Task<Result<void>> check_group(const BackupGroup* group) {
    constexpr std::string_view kHint = "use --no-groups to restore without committed offsets";
    const uint64_t limit = broker_limit("offset.metadata.max.bytes");
    for (const BackupPosition& position : group->positions) {
      if (position.metadata.size() <= limit) continue;
      co_return fail(ErrorCode::kOffsetMetadataTooLarge,
                     fmt::format("group \"{}\" has {} bytes of offset metadata, more than offset.metadata.max.bytes = {}\n"
                                 "raise that option, or {}",
                                 group->name, position.metadata.size(), limit, kHint));
    }
    const auto described = co_await admin::describe_group(&context_.cluster, group->name, context_.patience());
    if (!described && described.error().code() == ErrorCode::kGroupAuthorizationFailed)
      co_return require_operation(0, kReadOperation, "group", group->name);
    if (!described && described.error().code() != ErrorCode::kGroupIdNotFound) {
      co_return fail(described.error().code(), fmt::format("cannot check group \"{}\": {}\nrun weir doctor, or {}", group->name,
                                                           described.error().describe(), kHint));
    }
    if (described && described->is_in_use()) {
      co_return fail(ErrorCode::kNonEmptyGroup,
                     fmt::format("cannot restore the offsets of group \"{}\", which has {}\nstop its consumers, or {}",
                                 group->name, counted(described->members.size(), "active member"), kHint));
    }
    if (described && (described->type == "share") != group->is_share) {
      co_return fail(ErrorCode::kAlreadyExists, fmt::format("group \"{}\" is a {} group in the cluster, but not in the backup\n"
                                                            "delete it with weir group delete, or {}",
                                                            group->name, described->type, kHint));
    }
    const auto coordinator = co_await client::connect_to_coordinator(context_.cluster, group->name, briefly());
    if (!coordinator || (*coordinator)->version_of(protocol::ApiKey::kDescribeGroups).value_or(0) < kGroupOperationsVersionMin)
      co_return Result<void>();
    protocol::DescribeGroupsRequest request;
    request.groups.push_back(group->name);
    request.include_authorized_operations = true;
    const auto response = co_await (*coordinator)->call(std::move(request), briefly(), kGroupOperationsVersionMax);
    if (!response || response->groups.empty() || response->groups.front().error_code != ErrorCode::kNone)
      co_return Result<void>();
    co_return require_operation(response->groups.front().authorized_operations, kReadOperation, "group", group->name);
  }

  // Compares totals, so it rejects only a restore that cannot fit.
  Task<Result<void>> check_disk_space() {
    uint64_t available = 0;
    for (const client::Broker& broker : live_brokers_) {
      protocol::DescribeLogDirsRequest request;
      request.topics.reset();
      const auto response = co_await context_.cluster.call(broker.endpoint, rpc::Lane::kQuick, std::move(request), briefly());
      if (!response || response->results.empty()) co_return Result<void>();
      for (const auto& dir : response->results) {
        if (dir.usable_bytes < 0) co_return Result<void>();
        available += static_cast<uint64_t>(dir.usable_bytes);
        for (const auto& topic : dir.topics) {
          if (!input_.existing.contains(topic.name)) continue;
          for (const auto& partition : topic.partitions)
            available += static_cast<uint64_t>(std::max<int64_t>(partition.partition_size, 0));
        }
      }
    }
    uint64_t needed = 0;
    uint64_t tiered = 0;
    for (const BackupTopic& topic : input_.manifest.topics) {
      const size_t replicas = std::min(static_cast<size_t>(plan_.topics.at(topic.name).replicas), live_brokers_.size());
      uint64_t& sum = frees_disk_by_tiering(plan_.topics.at(topic.name).loading) ? tiered : needed;
      for (const BackupPartition& partition : topic.partitions) sum += partition.bytes * replicas;
    }
    for (const auto& [name, plan] : plan_.topics) {
      if (needed + tiered <= available || !frees_disk_by_tiering(plan.loading)) continue;
      messages_.warnings.add(name,
                             "the records fit on the disks only if uploads and local retention keep up with the restore\n"
                             "if a disk fills up, continue later with --resume");
    }
    if (needed <= available) co_return Result<void>();
    co_return fail(ErrorCode::kKafkaStorageError,
                   fmt::format("the restored topics need {} of disk space, but the brokers have {}\n"
                               "add disk space, or select topics with --topic",
                               bytes_text(static_cast<double>(needed)), bytes_text(static_cast<double>(available))));
  }

  ClientContext& context_;
  RestoreInput input_;
  std::vector<client::Broker> live_brokers_;
  size_t broker_count_ = 0;
  std::vector<TopicConfigs> broker_options_;
  RestorePlan plan_;
  PlanMessages messages_;
  // Of the topic that is being planned.
  TopicConfigs requested_;
  std::string probe_name_;
  int32_t partitions_ = 0;
  int16_t replicas_ = 0;
  std::optional<TopicConfigs> existing_overrides_;  // set if options are validated as a change to the existing topic
};

}  // namespace

Task<Result<RestorePlan>> plan_restore(ClientContext* context, RestoreInput input) {
  TargetCheck check(*context, input);
  co_return co_await check.run();
}

Task<Result<void>> check_node_state(ClientContext* context, Manifest* manifest, bool writes_catalog, bool no_sql) {
  const auto is_state = [](const BackupTopic& topic) { return is_node_state_topic(topic.name); };
  if (!writes_catalog && std::ranges::none_of(manifest->topics, is_state)) co_return Result<void>();
  WEIR_CO_TRY(const client::ConnectionPtr broker, co_await context->cluster.any_broker(context->patience()));
  if (broker->version_of(protocol::ApiKey::kMetadata).value_or(0) < kMetadataOperationsVersion) co_return Result<void>();
  protocol::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  request.include_topic_authorized_operations = true;
  request.topics.emplace().emplace_back().name = std::string(kSqlCatalogTopic);
  WEIR_CO_TRY(const auto response, co_await context->cluster.call_any(std::move(request), context->patience()));
  // ACLs grant both operations on the catalog or neither. Only the owner's guard denies the second alone.
  const auto is_guarded = [](const auto& topic) {
    return has_operation(topic.topic_authorized_operations, kReadOperation) &&
           !has_operation(topic.topic_authorized_operations, kWriteOperation);
  };
  if (std::ranges::none_of(response.topics, is_guarded)) co_return Result<void>();
  if (!no_sql) {
    co_return fail(ErrorCode::kPermissionDenied,
                   "only the node's owner may restore SQL objects and their state; nothing was changed\n"
                   "run the restore as the operating system user of the node, or use --no-sql to restore only the topics");
  }
  for (const BackupTopic& topic : manifest->topics) {
    if (!is_state(topic)) continue;
    command::report_warning(fmt::format(
        "topic \"{}\" is not restored, because only the node's owner may restore the position of a source", topic.name));
  }
  std::erase_if(manifest->topics, is_state);
  co_return Result<void>();
}

Task<Result<void>> replace_overrides(ClientContext* context, std::string topic, TopicConfigs previous, TopicConfigs overrides,
                                     bool validate_only) {
  constexpr int8_t kSet = 0;
  constexpr int8_t kDelete = 1;
  protocol::IncrementalAlterConfigsRequest request;
  request.validate_only = validate_only;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = static_cast<int8_t>(client::ResourceType::kTopic);
  resource.resource_name = topic;
  for (const auto& [name, value] : overrides)
    resource.configs.push_back({.name = name, .config_operation = kSet, .value = value});
  for (const auto& [name, value] : previous) {
    if (!overrides.contains(name)) resource.configs.push_back({.name = name, .config_operation = kDelete, .value = std::nullopt});
  }
  WEIR_CO_TRY(const auto response, co_await context->cluster.call_any(std::move(request), context->patience()));
  if (response.responses.size() != 1) co_return fail(ErrorCode::kMalformedFrame, "the response does not match the request");
  const auto& result = response.responses.front();
  if (result.error_code != ErrorCode::kNone)
    co_return fail(client::response_error(result.error_code, result.error_message).about(ErrorResource::kTopic, topic));
  co_return Result<void>();
}

}  // namespace weir::backup
