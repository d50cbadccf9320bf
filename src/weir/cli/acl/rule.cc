#include "weir/cli/acl/rule.h"

#include <algorithm>
#include <climits>

#include <fmt/format.h>

#include "weir/auth/principal.h"
#include "weir/auth/roles.h"
#include "weir/base/ip_address.h"
#include "weir/base/split.h"
#include "weir/codec/json_writer.h"
#include "weir/command/missing_permission.h"
#include "weir/command/text_width.h"
#include "weir/metadata/acl_host.h"

namespace weir::cli {

using client::AclBinding;
using security::Operation;
using security::PatternType;
using security::Permission;
using security::ResourceType;

namespace {

constexpr std::string_view kUserKind = "User:";

metadata::Acl stored_form_of(const AclBinding& rule) {
  return {rule.resource_type, rule.resource, rule.pattern_type, rule.principal, rule.host, rule.operation, rule.permission};
}

// "orders.*" is a prefixed pattern. "*" alone is Kafka's literal wildcard.
void set_name(AclBinding& rule, std::string_view name) {
  const bool is_prefix = name.size() > 1 && name.ends_with('*');
  rule.resource = is_prefix ? name.substr(0, name.size() - 1) : name;
  rule.pattern_type = static_cast<int8_t>(is_prefix ? PatternType::kPrefixed : PatternType::kLiteral);
}

AclBinding rule_for(const std::string& user, ResourceType type, std::string_view name, Operation operation) {
  AclBinding rule{.resource_type = static_cast<int8_t>(type),
                  .principal = to_principal(user),
                  .host = std::string(security::kWildcard),
                  .operation = static_cast<int8_t>(operation),
                  .permission = static_cast<int8_t>(Permission::kAllow)};
  set_name(rule, name);
  return rule;
}

Result<std::vector<Operation>> operations_named(std::string_view text, ResourceType type) {
  std::vector<Operation> operations;
  while (!text.empty()) {
    const std::string_view word = take_part(text, ',');
    if (word.empty()) continue;
    const auto operation = security::parse_operation(word);
    const uint32_t known = security::operations_of(type) | 1U << static_cast<unsigned>(Operation::kAll);
    if (operation && (known & 1U << static_cast<unsigned>(*operation)) != 0) {
      operations.push_back(*operation);
      continue;
    }
    std::string names = "all";
    for (int8_t number = security::kOperationMin; number <= security::kOperationMax; ++number) {
      if ((security::operations_of(type) & 1U << static_cast<unsigned>(number)) == 0) continue;
      names += fmt::format(", {}", security::name_of(static_cast<Operation>(number)));
    }
    return fail(ErrorCode::kInvalidArgument, fmt::format("invalid operation \"{}\" for resource type {}: expected one of {}",
                                                         word, security::name_of(type), names));
  }
  if (operations.empty()) return fail(ErrorCode::kInvalidArgument, "no operation specified; for example, read or read,write");
  return operations;
}

// Converts "10.2.*" to "10.2.0.0/16". Returns an arbitrary range for other text.
std::string example_range(std::string_view host) {
  while (host.ends_with(".*")) host.remove_suffix(2);
  const auto bytes = std::ranges::count(host, '.') + 1;
  std::string range(host);
  for (auto i = bytes; i < 4; ++i) range += ".0";
  range += fmt::format("/{}", bytes * CHAR_BIT);
  return metadata::parse_acl_range(range) ? range : "10.1.0.0/16";
}

}  // namespace

void RuleArgs::declare(command::OptionList& options) {
  options.text("user", user).required();
  options.text("operation", operations).required();
  options.text("type", type).required();
  options.text("name", name);
  options.text("--host", host);
}

Result<std::vector<AclBinding>> RuleArgs::rules(Permission permission) const {
  const auto kind = security::parse_resource_type(type);
  if (!kind) {
    return fail(
        ErrorCode::kInvalidArgument,
        fmt::format("invalid resource type \"{}\": expected topic, group, transactional-id, cluster, user or delegation-token",
                    type));
  }
  const bool is_cluster = *kind == ResourceType::kCluster;
  if (name.empty() && !is_cluster)
    return fail(ErrorCode::kInvalidArgument, fmt::format("missing {} name; use '*' to match all names", type));
  if (is_cluster && !name.empty() && name != security::kClusterName) {
    return fail(ErrorCode::kInvalidArgument, "resource type cluster does not take a name");
  }
  WEIR_TRY(const std::vector<Operation> operations, operations_named(this->operations, *kind));
  std::vector<AclBinding> rules;
  for (const Operation operation : operations) {
    AclBinding& rule = rules.emplace_back(rule_for(user, *kind, is_cluster ? security::kClusterName : name, operation));
    rule.permission = static_cast<int8_t>(permission);
    if (!host.empty()) rule.host = host;
  }
  return rules;
}

bool is_client_address(std::string_view host) {
  return normalize_address(host.contains(':') ? host.substr(0, host.find('%')) : host).has_value();
}

runtime::Task<Result<security::Memberships>> read_memberships(client::Cluster& cluster, client::Patience patience) {
  WEIR_CO_TRY(const std::vector<AclBinding> rules, co_await client::describe_memberships(cluster, std::nullopt, patience));
  security::Memberships memberships;
  for (const AclBinding& rule : rules) memberships.add(stored_form_of(rule));
  co_return memberships;
}

std::vector<std::string> roles_held_by(const security::Memberships& memberships, const std::string& principal) {
  const auth::Principal member = auth::Principal::parse(principal);
  return memberships.roles_of(principal, security::Groups(&member.name, member.type == auth::kGroup ? 1 : 0));
}

std::string why_unmatchable(const AclBinding& rule) {
  const metadata::Acl acl = stored_form_of(rule);
  if (!security::role_conferred_by(acl).empty()) return {};
  if (!rule.principal.starts_with(kUserKind) && !rule.principal.starts_with("Role:"))
    return fmt::format("\"{}\" is not a valid principal; use User:NAME", rule.principal);
  if (rule.host == security::kWildcard || is_client_address(rule.host) || metadata::parse_acl_range(rule.host)) return {};
  return fmt::format("\"{}\" is neither an IP address nor a CIDR range such as {}", rule.host, example_range(rule.host));
}

std::string to_principal(const std::string& user) {
  return user.find(':') == std::string::npos ? fmt::format("{}{}", kUserKind, user) : user;
}

std::string user_of(const std::string& principal) {
  const bool is_user = principal.starts_with(kUserKind) && principal.find(':', kUserKind.size()) == std::string::npos;
  return is_user ? principal.substr(kUserKind.size()) : principal;
}

RuleFields fields_of(const AclBinding& rule) {
  const auto type = static_cast<ResourceType>(rule.resource_type);
  constexpr std::pair<ResourceType, std::string_view> kTypes[] = {
      {ResourceType::kTopic, "topic"},     {ResourceType::kGroup, "group"},
      {ResourceType::kCluster, "cluster"}, {ResourceType::kTransactionalId, "transactional-id"},
      {ResourceType::kUser, "user"},       {ResourceType::kDelegationToken, "delegation-token"}};
  const auto* const found = std::ranges::find(kTypes, type, &std::pair<ResourceType, std::string_view>::first);
  std::string resource(found == std::end(kTypes) ? "?" : found->second);
  if (type != ResourceType::kCluster) {
    resource += " " + command::printable(rule.resource);
    if (rule.pattern_type == static_cast<int8_t>(PatternType::kPrefixed)) resource += "*";
  }
  return {.permission = rule.permission == static_cast<int8_t>(Permission::kDeny) ? "deny" : "allow",
          .user = command::printable(user_of(rule.principal)),
          .operation = std::string(security::name_of(static_cast<Operation>(rule.operation))),
          .resource = std::move(resource),
          .host = rule.host == security::kWildcard ? "" : command::printable(rule.host)};
}

std::string text_of(const AclBinding& rule) {
  const RuleFields fields = fields_of(rule);
  std::string text = fmt::format("{} {} {} {}", fields.permission, fields.user, fields.operation, fields.resource);
  if (!fields.host.empty()) text += fmt::format(" --host {}", fields.host);
  return text;
}

std::string command_for(std::string_view subcommand, const AclBinding& rule) {
  const RuleFields fields = fields_of(rule);
  const size_t space = fields.resource.find(' ');
  std::string text = fmt::format("weir acl {} {} {} {}", subcommand, command::shell_quoted(fields.user), fields.operation,
                                 fields.resource.substr(0, space));
  if (space != std::string::npos) text += " " + command::shell_quoted(fields.resource.substr(space + 1));
  if (rule.host != security::kWildcard) text += " --host " + command::shell_quoted(fields.host);
  return text;
}

std::string json_of(const AclBinding& rule) {
  const RuleFields fields = fields_of(rule);
  codec::JsonWriter json;
  json.begin_object().field("permission", fields.permission).field("principal", rule.principal).field("host", rule.host);
  json.field("operation", fields.operation).field("type", security::name_of(static_cast<ResourceType>(rule.resource_type)));
  json.field("name", rule.resource).field("prefix", rule.pattern_type == static_cast<int8_t>(PatternType::kPrefixed));
  return json.end_object().take();
}

std::vector<AclBinding> consumer_acls(const std::string& user, const std::vector<std::string>& topics,
                                      const std::vector<std::string>& groups) {
  std::vector<AclBinding> rules;
  for (const std::string& topic : topics) rules.push_back(rule_for(user, ResourceType::kTopic, topic, Operation::kRead));
  for (const std::string& group : groups) rules.push_back(rule_for(user, ResourceType::kGroup, group, Operation::kRead));
  return rules;
}

std::vector<AclBinding> producer_acls(const std::string& user, const std::vector<std::string>& topics) {
  std::vector<AclBinding> rules;
  for (const std::string& topic : topics) rules.push_back(rule_for(user, ResourceType::kTopic, topic, Operation::kWrite));
  return rules;
}

}  // namespace weir::cli
