// weir acl check.
#include <algorithm>

#include <fmt/format.h>

#include "weir/auth/principal.h"
#include "weir/auth/roles.h"
#include "weir/base/weir_topics.h"
#include "weir/cli/acl/rule.h"
#include "weir/cli/cluster_command.h"
#include "weir/codec/json_writer.h"
#include "weir/metadata/acl_host.h"
#include "weir/security/acl_index.h"

namespace weir::cli {

using client::AclBinding;
using security::Operation;
using security::Permission;

namespace {

constexpr std::string_view kAclCheckPage = R"(weir acl check: check a permission and show the rule that decides it

usage: weir acl check USER OPERATION TYPE NAME [options]

  --host ADDRESS              check for a client at this IP address
  {connection options}
  --json                      print one JSON object

USER can also be Role:NAME or Group:NAME. The roles of USER count, except those that a user has through a token's groups.

examples
  weir acl check alice write topic invoices
  weir acl check alice create cluster
)";

struct AclCheckArgs {
  ClusterArgs cluster;
  RuleArgs rule;
};

struct Verdict {
  bool is_allowed = false;
  std::string why;
  std::optional<AclBinding> rule;
  std::vector<AclBinding> host_rules;  // without --host: those that can reverse the verdict for some addresses
};

// A group has permissions only through its roles.
bool applies_to_user(const AclBinding& rule, const AclBinding& request, const std::vector<std::string>& roles) {
  const auth::Principal grantee = auth::Principal::parse(rule.principal);
  if (grantee.type == auth::kRole && std::ranges::binary_search(roles, grantee.name)) return true;
  return (rule.principal == request.principal && grantee.type != auth::kGroup) || rule.principal == security::kWildcardPrincipal;
}

// Returns whether `rule` on its own allows or denies the requested operation.
bool decides(const AclBinding& rule, const AclBinding& request) {
  security::Permissions rights;
  const uint32_t bit = 1U << static_cast<unsigned>(rule.operation);
  const auto operation = static_cast<Operation>(request.operation);
  if (rule.permission == static_cast<int8_t>(Permission::kAllow)) {
    rights.allowed = bit;
    return rights.may(operation);
  }
  rights.allowed = 1U << static_cast<unsigned>(Operation::kAll);
  rights.denied = bit;
  return !rights.may(operation);
}

// Applies the broker options that take precedence over ACLs, if they can be read.
Task<std::optional<Verdict>> verdict_without_rules(ClientContext& context, const std::string& principal, bool has_rules) {
  const std::vector<client::ConfigEntry> options = co_await command::broker_options(context);
  for (const client::ConfigEntry& option : options) {
    if (option.name == "super.users" &&
        (";" + option.value.value_or("") + ";").find(";" + principal + ";") != std::string::npos) {
      co_return Verdict{.is_allowed = true, .why = "the user is listed in super.users, so ACLs do not apply"};
    }
    if (option.name == "allow.everyone.if.no.acl.found" && option.value == "true" && !has_rules) {
      co_return Verdict{.is_allowed = true, .why = "the resource has no ACLs, and allow.everyone.if.no.acl.found=true"};
    }
  }
  co_return std::nullopt;
}

Task<Result<Verdict>> find_verdict(ClientContext& context, const AclBinding& request) {
  client::AclFilter filter{.resource_type = request.resource_type,
                           .resource = request.resource,
                           .pattern_type = static_cast<int8_t>(security::PatternType::kMatch)};
  const auto rules = co_await client::describe_acls(context.cluster, std::move(filter), context.patience());
  if (!rules && rules.error().code() == ErrorCode::kSecurityDisabled) {
    co_return Verdict{.is_allowed = true, .why = "the cluster has no authorizer, so all operations are allowed"};
  }
  if (!rules) co_return fail(rules.error());
  if (const auto above = co_await verdict_without_rules(context, request.principal, !rules->empty())) co_return *above;
  WEIR_CO_TRY(const security::Memberships memberships, co_await read_memberships(context.cluster, context.patience()));
  const std::vector<std::string> roles = roles_held_by(memberships, request.principal);
  Verdict verdict{.is_allowed = false, .why = "no rule allows it", .rule = std::nullopt};
  std::vector<AclBinding> host_rules;
  for (const AclBinding& rule : *rules) {
    if (!applies_to_user(rule, request, roles) || !decides(rule, request)) continue;
    if (metadata::acl_host_matches(rule.host, request.host)) {
      verdict = {.is_allowed = rule.permission == static_cast<int8_t>(Permission::kAllow), .why = "by the rule", .rule = rule};
      if (!verdict.is_allowed) co_return verdict;
    } else if (request.host == security::kWildcard && why_unmatchable(rule).empty()) {
      host_rules.push_back(rule);
    }
  }
  const auto same = static_cast<int8_t>(verdict.is_allowed ? Permission::kAllow : Permission::kDeny);
  std::erase_if(host_rules, [same](const AclBinding& rule) { return rule.permission == same; });
  verdict.host_rules = std::move(host_rules);
  co_return verdict;
}

// For SQL's internal topics and group, changes `request` to the permission on the cluster that brokers check instead
// (security/authorizer.h). Returns true if that is the permission of nodes.
bool apply_internal_rules(AclBinding& request) {
  const auto type = static_cast<security::ResourceType>(request.resource_type);
  const auto operation = static_cast<Operation>(request.operation);
  const bool describes = operation == Operation::kDescribe || operation == Operation::kDescribeConfigs;
  const bool is_internal = (type == security::ResourceType::kGroup && request.resource == kSqlGroup) ||
                           (type == security::ResourceType::kTopic && is_sql_state_topic(request.resource) && !describes);
  if (!is_internal) return false;
  request.resource_type = static_cast<int8_t>(security::ResourceType::kCluster);
  request.resource = security::kClusterName;
  if (!describes) request.operation = static_cast<int8_t>(Operation::kClusterAction);
  return !describes;
}

Task<Result<void>> explain_access(ClientContext& context, AclCheckArgs args) {
  WEIR_CO_TRY(const std::vector<AclBinding> rules, args.rule.rules(Permission::kAllow));
  if (rules.size() != 1) co_return fail(ErrorCode::kInvalidArgument, "only one operation can be checked at a time");
  AclBinding request = rules.front();
  if (request.pattern_type != static_cast<int8_t>(security::PatternType::kLiteral)) {
    co_return fail(ErrorCode::kInvalidArgument, "NAME must be a resource name, not a pattern");
  }
  if (request.host.contains('/')) co_return fail(ErrorCode::kInvalidArgument, "--host must be one IP address, not a range");
  if (request.host != security::kWildcard && !is_client_address(request.host))
    co_return fail(ErrorCode::kInvalidArgument, fmt::format("--host must be an IP address, not \"{}\"", request.host));
  const bool is_for_nodes = apply_internal_rules(request);
  WEIR_CO_TRY(Verdict verdict, co_await find_verdict(context, request));
  if (is_for_nodes && !verdict.is_allowed)
    verdict = {.why = "only nodes and super users may use SQL's internal topics and group",
               .rule = {},
               .host_rules = verdict.host_rules};
  const bool makes_topic = request.resource_type == static_cast<int8_t>(security::ResourceType::kTopic) &&
                           request.operation == static_cast<int8_t>(Operation::kCreate);
  if (!verdict.is_allowed && makes_topic) {  // Create on the cluster allows creating any topic
    AclBinding on_cluster = request;
    on_cluster.resource_type = static_cast<int8_t>(security::ResourceType::kCluster);
    on_cluster.resource = security::kClusterName;
    WEIR_CO_TRY(Verdict other, co_await find_verdict(context, on_cluster));
    if (other.is_allowed)
      verdict = std::move(other);
    else
      verdict.host_rules.insert(verdict.host_rules.end(), other.host_rules.begin(), other.host_rules.end());
  }
  if (args.cluster.json) {
    codec::JsonWriter json;
    json.begin_object().field("allowed", verdict.is_allowed).field("why", verdict.why);
    json.field("depends_on_host", !verdict.host_rules.empty());
    command::print_json_line(json.key("rule").raw(verdict.rule ? json_of(*verdict.rule) : "null").end_object());
    co_return Result<void>();
  }
  fmt::print("{}: {}", verdict.is_allowed ? "yes" : "no", verdict.why);
  if (verdict.rule) fmt::print(" \"{}\"", text_of(*verdict.rule));
  fmt::print("{}\n", verdict.host_rules.empty() ? "" : ", but these rules apply to some addresses; check one with --host");
  for (const AclBinding& rule : verdict.host_rules) fmt::print("  {}\n", text_of(rule));
  const bool can_be_allowed = !is_for_nodes && auth::Principal::parse(request.principal).type != auth::kGroup;
  if (!verdict.is_allowed && !verdict.rule && can_be_allowed) fmt::print("to allow it, run: {}\n", command_for("allow", request));
  co_return Result<void>();
}

void declare_acl_check(OptionList& options, AclCheckArgs& args) {
  args.rule.declare(options);
  options.cluster(args.cluster);
}

}  // namespace

extern constinit const Command kAclCheckCommand{"acl check", kAclCheckPage, &with_cluster<declare_acl_check, explain_access>};

}  // namespace weir::cli
