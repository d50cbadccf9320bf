// weir acl remove.
#include <fmt/format.h>

#include "weir/cli/acl/rule.h"
#include "weir/cli/cluster_command.h"

namespace weir::cli {
namespace {

constexpr std::string_view kAclRemovePage = R"(weir acl remove: remove ACLs

usage: weir acl remove USER OPERATION[,OPERATION...] TYPE NAME [options]
       weir acl remove USER --all [options]

  --all                       remove all of the user's ACLs
  --host ADDRESS              remove the ACLs for this IP address or CIDR range
  {connection options}
  --json                      print each removed ACL as a JSON object

The arguments are the same as for weir acl allow. Matching allow and deny rules are both removed.

example
  weir acl remove alice read topic 'orders.*'
)";

struct AclRemoveArgs {
  ClusterArgs cluster;
  RuleArgs rule;
  bool all = false;
};

Result<std::vector<client::AclFilter>> filters_of(const AclRemoveArgs& args) {
  if (args.all && !args.rule.operations.empty())
    return fail(ErrorCode::kInvalidArgument, "--all cannot be combined with an operation; specify only the user");
  if (args.all) {
    client::AclFilter every{.principal = to_principal(args.rule.user)};
    if (!args.rule.host.empty()) every.host = args.rule.host;
    return std::vector{std::move(every)};
  }
  if (args.rule.type.empty()) return fail(ErrorCode::kInvalidArgument, "no ACL specified; give OPERATION TYPE NAME, or --all");
  WEIR_TRY(const std::vector<client::AclBinding> rules, args.rule.rules(security::Permission::kAllow));
  std::vector<client::AclFilter> filters;
  for (const client::AclBinding& rule : rules) {
    filters.push_back({.resource_type = rule.resource_type,
                       .resource = rule.resource,
                       .pattern_type = rule.pattern_type,
                       .principal = rule.principal,
                       .host = rule.host,
                       .operation = rule.operation});
  }
  return filters;
}

Task<Result<void>> remove_access_rules(ClientContext& context, AclRemoveArgs args) {
  WEIR_CO_TRY(std::vector<client::AclFilter> filters, filters_of(args));
  WEIR_CO_TRY(const std::vector<client::AclBinding> removed,
              co_await client::delete_acls(context.cluster, std::move(filters), context.patience()));
  if (removed.empty()) co_return fail(ErrorCode::kNotFound, "no matching ACL found; see weir acl list");
  for (const client::AclBinding& rule : removed)
    fmt::print("{}\n", args.cluster.json ? json_of(rule) : "removed: " + text_of(rule));
  co_return Result<void>();
}

void declare_acl_remove(OptionList& options, AclRemoveArgs& args) {
  options.text("user", args.rule.user).required();
  options.text("operation", args.rule.operations);
  options.text("type", args.rule.type);
  options.text("name", args.rule.name);
  options.text("--host", args.rule.host);
  options.flag("--all", args.all);
  options.cluster(args.cluster);
}

}  // namespace

extern constinit const Command kAclRemoveCommand{"acl remove", kAclRemovePage,
                                                 &with_cluster<declare_acl_remove, remove_access_rules>};

}  // namespace weir::cli
