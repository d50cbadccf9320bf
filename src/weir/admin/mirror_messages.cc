#include "weir/admin/mirror_messages.h"

#include <algorithm>

#include "weir/auth/jaas.h"
#include "weir/base/text.h"

namespace weir::admin {

void visit_fields(auto& field, MirrorArguments& arguments) {
  field("definition", arguments.definition);
  field("truncate", arguments.create.may_truncate);
  field("replace", arguments.create.replaces);
  field("pause_failback", arguments.create.pauses_failback);
  field("no_sql_objects", arguments.create.has_no_sql_objects);
  field("keep_local_acls", arguments.create.keeps_local_acls);
  field("topics", arguments.topics);
  field("force", arguments.is_forced);
}

void visit_fields(auto& field, MirrorTopicStatus& topic) {
  field("name", topic.name);
  field("phase", topic.phase);
  field("partition", topic.partitions);
  field("orphaned", topic.is_orphaned);
}

void visit_fields(auto& field, MirrorStatus& status) {
  field("definition", status.definition);
  field("topic", status.topics);
  field("skipped", status.skipped);
  field("warning", status.warnings);
  field("error", status.error);
  field("synced", status.synced_at);
  field("groups", status.groups);
  field("acls", status.acls);
  field("schemas_age", status.schemas_age_ms);
}

void visit_fields(auto& field, MirrorStatusList& list) { field("mirror", list.mirrors); }

std::string MirrorArguments::encode() const { return to_field_text(*this); }
MirrorArguments MirrorArguments::decode(std::string_view text) { return from_field_text<MirrorArguments>(text); }
std::string MirrorStatusList::encode() const { return to_field_text(*this); }
MirrorStatusList MirrorStatusList::decode(std::string_view text) { return from_field_text<MirrorStatusList>(text); }

protocol::DescribeConfigsRequest mirror_status_request(int8_t type, std::string name) {
  protocol::DescribeConfigsRequest request;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = type;
  resource.resource_name = std::move(name);
  return request;
}

protocol::IncrementalAlterConfigsRequest mirror_command_request(int8_t type, std::string name, std::string_view action,
                                                                std::string_view arguments, bool validate_only) {
  protocol::IncrementalAlterConfigsRequest request;
  request.validate_only = validate_only;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = type;
  resource.resource_name = std::move(name);
  add_mirror_message(resource.configs, action, arguments);
  return request;
}

Result<std::string> mirror_outcome(const protocol::DescribeConfigsResponse& response) {
  if (response.results.size() != 1) return fail(ErrorCode::kInvalidRequest);
  const auto& result = response.results.front();
  if (result.error_code != ErrorCode::kNone) return fail(result.error_code, result.error_message.value_or(""));
  return mirror_message_of(result.configs);
}

Result<std::string> mirror_outcome(const protocol::IncrementalAlterConfigsResponse& response) {
  if (response.responses.size() != 1) return fail(ErrorCode::kInvalidRequest);
  const auto& result = response.responses.front();
  if (result.error_code != ErrorCode::kNone) return fail(result.error_code, result.error_message.value_or(""));
  return std::string();
}

bool is_source_option(std::string_view name) {
  return name == "security.protocol" || name == "client.id" || name.starts_with("sasl.") || name.starts_with("ssl.");
}

bool is_registry_option(std::string_view name) {
  return name == "basic.auth.user.info" || name == "bearer.auth.token" || name.starts_with("ssl.");
}

bool is_secret_option(std::string_view name) {
  const std::string lowercase = ascii_lower(name);
  return lowercase.contains("password") || lowercase.contains("secret") || lowercase.contains("passphrase") ||
         name.ends_with("ssl.keystore.key") || name.ends_with(".user.info") || name.ends_with(".auth.token") ||
         name == "sasl.jaas.config" || name.starts_with("user_");
}

bool has_literal_secret(std::string_view name, std::string_view value) {
  const bool is_reference = (value.starts_with("${file:") || value.starts_with("${env:")) && value.ends_with('}');
  if (value.empty() || is_reference || !is_secret_option(name)) return false;
  if (name != "sasl.jaas.config") return true;
  const Result<auth::JaasEntry> entry = auth::parse_jaas(value);
  return !entry || std::ranges::any_of(entry->options, [&](const auto& option) {
    return option.first == name || has_literal_secret(option.first, option.second.reveal());
  });
}

}  // namespace weir::admin
