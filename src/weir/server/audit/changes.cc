#include "weir/server/audit/changes.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "weir/base/internal_topics.h"
#include "weir/metadata/config_table.h"
#include "weir/protocol/add_raft_voter.h"
#include "weir/protocol/alter_client_quotas.h"
#include "weir/protocol/alter_configs.h"
#include "weir/protocol/alter_partition_reassignments.h"
#include "weir/protocol/alter_replica_log_dirs.h"
#include "weir/protocol/alter_share_group_offsets.h"
#include "weir/protocol/alter_user_scram_credentials.h"
#include "weir/protocol/create_acls.h"
#include "weir/protocol/create_delegation_token.h"
#include "weir/protocol/create_partitions.h"
#include "weir/protocol/create_topics.h"
#include "weir/protocol/delete_acls.h"
#include "weir/protocol/delete_groups.h"
#include "weir/protocol/delete_records.h"
#include "weir/protocol/delete_share_group_offsets.h"
#include "weir/protocol/delete_topics.h"
#include "weir/protocol/elect_leaders.h"
#include "weir/protocol/expire_delegation_token.h"
#include "weir/protocol/incremental_alter_configs.h"
#include "weir/protocol/offset_commit.h"
#include "weir/protocol/offset_delete.h"
#include "weir/protocol/remove_raft_voter.h"
#include "weir/protocol/renew_delegation_token.h"
#include "weir/protocol/unregister_broker.h"
#include "weir/protocol/unregister_controller.h"
#include "weir/protocol/update_features.h"
#include "weir/protocol/weir/mirror_wire.h"

namespace weir::server::audit {
namespace {

std::string topic_text(std::string_view name) { return fmt::format("topic {}", name); }
std::string group_text(std::string_view name) { return fmt::format("group {}", name); }

bool is_public(std::string_view option) {
  const auto is_one = [&](metadata::ConfigScope scope) {
    const metadata::ConfigOption* const found = metadata::find_option(scope, option);
    return found != nullptr && !found->is_sensitive();
  };
  return is_one(metadata::ConfigScope::kTopic) || is_one(metadata::ConfigScope::kBroker) || is_one(metadata::ConfigScope::kGroup);
}

// For example "retention.ms=60000, ssl.key.password". Values that may be secret are omitted.
template <typename Configs>
std::string options_text(const Configs& configs) {
  std::vector<std::string> texts;
  for (const auto& config : configs) {
    const bool is_shown = config.value && is_public(config.name);
    texts.push_back(is_shown ? fmt::format("{}={}", config.name, *config.value) : config.name);
  }
  return fmt::format("{}", fmt::join(texts, ", "));
}

std::string resource_text(int8_t type, std::string_view name) {
  constexpr int8_t kTopic = 2;
  constexpr int8_t kBroker = 4;
  constexpr int8_t kClientMetrics = 16;
  constexpr int8_t kGroup = 32;
  switch (type) {
    case kTopic: return topic_text(name);
    case kBroker: return name.empty() ? "every broker" : fmt::format("broker {}", name);
    case kClientMetrics: return fmt::format("client metrics {}", name);
    case kGroup: return group_text(name);
    case kMirrorResource: return fmt::format("mirror {}", name);
    case kMirrorCoordinatorResource: return fmt::format("mirror {} (forwarded)", name);
    default: return fmt::format("{} of type {}", name, type);
  }
}

template <typename Request, typename Response>
void describe_configs_change(AuditEntries& entries, const Request& request, const Response& response) {
  for (const auto& resource : request.resources) {
    const auto item = std::ranges::find_if(response.responses, [&](const auto& one) {
      return one.resource_type == resource.resource_type && one.resource_name == resource.resource_name;
    });
    const ErrorCode outcome = item == response.responses.end() ? ErrorCode::kNone : item->error_code;
    entries.add(resource_text(resource.resource_type, resource.resource_name), options_text(resource.configs), outcome);
  }
}

template <typename Acl>
std::string acl_text(const Acl& acl, int8_t pattern_type) {
  const bool is_prefix = pattern_type == static_cast<int8_t>(security::PatternType::kPrefixed);
  const bool is_denial = acl.permission_type == static_cast<int8_t>(security::Permission::kDeny);
  return fmt::format("{} {} {} {} {}{}{}", is_denial ? "deny" : "allow", acl.principal,
                     security::name_of(static_cast<security::Operation>(acl.operation)),
                     security::name_of(static_cast<security::ResourceType>(acl.resource_type)), acl.resource_name,
                     is_prefix ? "*" : "", acl.host == "*" ? "" : fmt::format(" from {}", acl.host));
}

template <typename Entity>
std::string entity_text(const std::vector<Entity>& entity) {
  std::vector<std::string> texts;
  for (const auto& part : entity) texts.push_back(fmt::format("{} {}", part.entity_type, part.entity_name.value_or("<default>")));
  return fmt::format("{}", fmt::join(texts, ", "));
}

// The first error among the partitions of a topic.
template <typename Partitions>
ErrorCode first_error(const Partitions& partitions) {
  const auto failed = std::ranges::find_if(partitions, [](const auto& one) { return one.error_code != ErrorCode::kNone; });
  return failed == partitions.end() ? ErrorCode::kNone : failed->error_code;
}

security::AuditEntry entry_of(const HandlerContext& context, std::string_view action) {
  const Session& session = *context.request().session;
  const char* const own = session.listener->is_of_owner ? "owner" : "node";
  return {.at = context.wall_ms(),
          .principal = session.is_this_node ? own : session.principal,
          .address = session.is_this_node ? "" : session.peer->host,
          .action = std::string(action)};
}

}  // namespace

AuditEntries::~AuditEntries() {
  if (resources_ > kResourcesMax) write(fmt::format("{} more", resources_ - kResourcesMax), "", ErrorCode::kNone);
}

void AuditEntries::add(std::string target, std::string details, ErrorCode outcome) {
  if (++resources_ <= kResourcesMax) write(std::move(target), std::move(details), outcome);
}

void AuditEntries::write(std::string target, std::string details, ErrorCode outcome) const {
  security::AuditEntry entry = entry_of(context_, action_);
  entry.resource = std::move(target);
  entry.details = std::move(details);
  entry.outcome = outcome_;
  if (outcome_.empty() && outcome != ErrorCode::kNone) entry.outcome = name_of(outcome);
  context_.services().audit.append(std::move(entry));
}

bool is_mutation(const protocol::CreateTopicsRequest& request) {
  return !request.validate_only &&
         std::ranges::any_of(request.topics, [](const auto& topic) { return topic.name != kAuditTopic; });
}

void record_failure(const HandlerContext& context, std::string_view action, std::string target, ErrorCode error) {
  security::AuditEntry entry = entry_of(context, action);
  entry.resource = std::move(target);
  entry.outcome = name_of(error);
  context.services().audit.aggregate(std::move(entry));
}

void add_entries(AuditEntries& entries, const protocol::CreateTopicsRequest& request,
                 const protocol::CreateTopicsResponse& response) {
  if (request.validate_only) return;
  for (const auto& topic : response.topics) entries.add(topic_text(topic.name), "", topic.error_code);
}

void add_entries(AuditEntries& entries, const protocol::DeleteTopicsRequest& /*request*/,
                 const protocol::DeleteTopicsResponse& response) {
  for (const auto& topic : response.responses) {
    entries.add(topic_text(topic.name.value_or(fmt::format("with id {}", topic.topic_id))), "", topic.error_code);
  }
}

void add_entries(AuditEntries& entries, const protocol::DeleteRecordsRequest& /*request*/,
                 const protocol::DeleteRecordsResponse& response) {
  for (const auto& topic : response.topics) {
    for (const auto& partition : topic.partitions) {
      entries.add(fmt::format("topic {}, partition {}", topic.name, partition.partition_index),
                  fmt::format("before offset {}", partition.low_watermark), partition.error_code);
    }
  }
}

void add_entries(AuditEntries& entries, const protocol::CreatePartitionsRequest& request,
                 const protocol::CreatePartitionsResponse& response) {
  if (request.validate_only) return;
  for (const auto& topic : response.results) entries.add(topic_text(topic.name), "", topic.error_code);
}

void add_entries(AuditEntries& entries, const protocol::CreateAclsRequest& request,
                 const protocol::CreateAclsResponse& response) {
  for (size_t i = 0; i < request.creations.size(); ++i) {
    const auto& acl = request.creations[i];
    entries.add(acl_text(acl, acl.resource_pattern_type), "",
                i < response.results.size() ? response.results[i].error_code : ErrorCode::kNone);
  }
}

void add_entries(AuditEntries& entries, const protocol::DeleteAclsRequest& /*request*/,
                 const protocol::DeleteAclsResponse& response) {
  for (const auto& filter : response.filter_results) {
    if (filter.error_code != ErrorCode::kNone) entries.add("access rules", "", filter.error_code);
    for (const auto& acl : filter.matching_acls) entries.add(acl_text(acl, acl.pattern_type), "", acl.error_code);
  }
}

void add_entries(AuditEntries& entries, const protocol::AlterConfigsRequest& request,
                 const protocol::AlterConfigsResponse& response) {
  if (!request.validate_only) describe_configs_change(entries, request, response);
}

void add_entries(AuditEntries& entries, const protocol::IncrementalAlterConfigsRequest& request,
                 const protocol::IncrementalAlterConfigsResponse& response) {
  if (!request.validate_only) describe_configs_change(entries, request, response);
}

void add_entries(AuditEntries& entries, const protocol::AlterClientQuotasRequest& request,
                 const protocol::AlterClientQuotasResponse& response) {
  if (request.validate_only) return;
  for (size_t i = 0; i < request.entries.size(); ++i) {
    std::vector<std::string> changes;
    for (const auto& change : request.entries[i].ops) {
      changes.push_back(change.remove ? fmt::format("{} removed", change.key) : fmt::format("{}={}", change.key, change.value));
    }
    entries.add(entity_text(request.entries[i].entity), fmt::format("{}", fmt::join(changes, ", ")),
                i < response.entries.size() ? response.entries[i].error_code : ErrorCode::kNone);
  }
}

void add_entries(AuditEntries& entries, const protocol::AlterUserScramCredentialsRequest& request,
                 const protocol::AlterUserScramCredentialsResponse& response) {
  for (const auto& result : response.results) {
    const bool is_new = std::ranges::find(request.upsertions, result.user,
                                          &protocol::AlterUserScramCredentialsRequest::ScramCredentialUpsertion::name) !=
                        request.upsertions.end();
    entries.add(fmt::format("user {}", result.user), is_new ? "password set" : "password removed", result.error_code);
  }
}

void add_entries(AuditEntries& entries, const protocol::CreateDelegationTokenRequest& /*request*/,
                 const protocol::CreateDelegationTokenResponse& response) {
  if (response.token_id.empty()) return entries.add("token", "", response.error_code);
  const std::string owner = fmt::format("{}:{}", response.principal_type, response.principal_name);
  entries.add(fmt::format("token {}", response.token_id), fmt::format("of {}", owner), response.error_code);
}

// The request identifies the token only by its HMAC, which is secret.
void add_entries(AuditEntries& entries, const protocol::RenewDelegationTokenRequest& /*request*/,
                 const protocol::RenewDelegationTokenResponse& response) {
  entries.add("token", "", response.error_code);
}

void add_entries(AuditEntries& entries, const protocol::ExpireDelegationTokenRequest& /*request*/,
                 const protocol::ExpireDelegationTokenResponse& response) {
  entries.add("token", "", response.error_code);
}

void add_entries(AuditEntries& entries, const protocol::DeleteGroupsRequest& /*request*/,
                 const protocol::DeleteGroupsResponse& response) {
  for (const auto& group : response.results) entries.add(group_text(group.group_id), "", group.error_code);
}

void add_entries(AuditEntries& entries, const protocol::OffsetCommitRequest& request,
                 const protocol::OffsetCommitResponse& response) {
  for (const auto& topic : response.topics) {
    entries.add(group_text(request.group_id), fmt::format("positions in {}", topic.name), first_error(topic.partitions));
  }
}

void add_entries(AuditEntries& entries, const protocol::OffsetDeleteRequest& request,
                 const protocol::OffsetDeleteResponse& response) {
  if (response.error_code != ErrorCode::kNone) entries.add(group_text(request.group_id), "", response.error_code);
  for (const auto& topic : response.topics) {
    entries.add(group_text(request.group_id), fmt::format("positions in {}", topic.name), first_error(topic.partitions));
  }
}

void add_entries(AuditEntries& entries, const protocol::AlterShareGroupOffsetsRequest& request,
                 const protocol::AlterShareGroupOffsetsResponse& response) {
  if (response.error_code != ErrorCode::kNone) entries.add(group_text(request.group_id), "", response.error_code);
  for (const auto& topic : response.responses) {
    entries.add(group_text(request.group_id), fmt::format("positions in {}", topic.topic_name), first_error(topic.partitions));
  }
}

void add_entries(AuditEntries& entries, const protocol::DeleteShareGroupOffsetsRequest& request,
                 const protocol::DeleteShareGroupOffsetsResponse& response) {
  if (response.error_code != ErrorCode::kNone) entries.add(group_text(request.group_id), "", response.error_code);
  for (const auto& topic : response.responses) {
    entries.add(group_text(request.group_id), fmt::format("positions in {}", topic.topic_name), topic.error_code);
  }
}

void add_entries(AuditEntries& entries, const protocol::AlterPartitionReassignmentsRequest& /*request*/,
                 const protocol::AlterPartitionReassignmentsResponse& response) {
  if (response.error_code != ErrorCode::kNone) entries.add("partitions", "", response.error_code);
  for (const auto& topic : response.responses) entries.add(topic_text(topic.name), "", first_error(topic.partitions));
}

void add_entries(AuditEntries& entries, const protocol::AlterReplicaLogDirsRequest& /*request*/,
                 const protocol::AlterReplicaLogDirsResponse& response) {
  for (const auto& topic : response.results) entries.add(topic_text(topic.topic_name), "", first_error(topic.partitions));
}

void add_entries(AuditEntries& entries, const protocol::ElectLeadersRequest& request,
                 const protocol::ElectLeadersResponse& response) {
  const std::string details = request.election_type == 0 ? "preferred leaders" : "unclean";
  if (response.error_code != ErrorCode::kNone) entries.add("partitions", details, response.error_code);
  for (const auto& topic : response.replica_election_results) {
    entries.add(topic_text(topic.topic), details, first_error(topic.partition_result));
  }
}

void add_entries(AuditEntries& entries, const protocol::UpdateFeaturesRequest& request,
                 const protocol::UpdateFeaturesResponse& response) {
  if (request.validate_only) return;
  for (const auto& update : request.feature_updates) {
    entries.add(fmt::format("feature {}", update.feature), fmt::format("version {}", update.max_version_level),
                response.error_code);
  }
}

void add_entries(AuditEntries& entries, const protocol::UnregisterBrokerRequest& request,
                 const protocol::UnregisterBrokerResponse& response) {
  entries.add(fmt::format("node {}", request.broker_id), "", response.error_code);
}

void add_entries(AuditEntries& entries, const protocol::UnregisterControllerRequest& request,
                 const protocol::UnregisterControllerResponse& response) {
  entries.add(fmt::format("node {}", request.controller_id), "", response.error_code);
}

void add_entries(AuditEntries& entries, const protocol::AddRaftVoterRequest& request,
                 const protocol::AddRaftVoterResponse& response) {
  entries.add(fmt::format("controller {}", request.voter_id), "", response.error_code);
}

void add_entries(AuditEntries& entries, const protocol::RemoveRaftVoterRequest& request,
                 const protocol::RemoveRaftVoterResponse& response) {
  entries.add(fmt::format("controller {}", request.voter_id), "", response.error_code);
}

void record_denial(const HandlerContext& context) {
  const std::optional<Refusal>& refusal = context.refusal();
  if (!refusal) return;
  const Session& session = *context.request().session;
  context.services().audit.aggregate({.at = context.wall_ms(),
                                      .principal = session.principal,
                                      .address = session.peer->host,
                                      .action = std::string(security::name_of(refusal->operation)),
                                      .resource = fmt::format("{} {}", security::name_of(refusal->type), refusal->name),
                                      .outcome = "refused"});
}

}  // namespace weir::server::audit
