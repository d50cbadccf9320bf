// weir acl list.
#include <fmt/format.h>

#include "weir/auth/principal.h"
#include "weir/auth/roles.h"
#include "weir/cli/acl/rule.h"
#include "weir/cli/cluster_command.h"
#include "weir/command/missing_permission.h"

namespace weir::cli {
namespace {

constexpr std::string_view kAclListPage = R"(weir acl list: list ACLs

usage: weir acl list [USER] [options]

  {connection options}
  --json                      print one JSON object per line

examples
  weir acl list alice
  weir acl list Role:finance
)";

struct AclListArgs {
  ClusterArgs cluster;
  std::string user;
};

Task<Result<void>> list_access_rules(ClientContext& context, AclListArgs args) {
  client::AclFilter filter;
  if (!args.user.empty()) filter.principal = to_principal(args.user);
  WEIR_CO_TRY(const std::vector<client::AclBinding> rules,
              co_await client::describe_acls(context.cluster, std::move(filter), context.patience()));
  command::Table table({"RULE", "USER", "OPERATION", "RESOURCE", "HOST"});
  for (const client::AclBinding& rule : rules) {
    if (args.cluster.json) {
      fmt::print("{}\n", json_of(rule));
      continue;
    }
    RuleFields fields = fields_of(rule);
    table.add({std::move(fields.permission), std::move(fields.user), std::move(fields.operation), std::move(fields.resource),
               fields.host.empty() ? "anywhere" : std::move(fields.host)});
  }
  if (args.cluster.json) co_return Result<void>();
  table.print();
  const std::string principal = to_principal(args.user);
  if (args.user.empty() || auth::Principal::parse(principal).type == auth::kRole) co_return Result<void>();
  WEIR_CO_TRY(const security::Memberships memberships, co_await read_memberships(context.cluster, context.patience()));
  for (const std::string& role : roles_held_by(memberships, principal)) {
    const std::string name = printable(role);
    fmt::print("the ACLs of role {} also apply: weir acl list {}\n", name, command::shell_quoted("Role:" + name));
  }
  co_return Result<void>();
}

void declare_acl_list(OptionList& options, AclListArgs& args) {
  options.text("user", args.user);
  options.cluster(args.cluster);
}

}  // namespace

extern constinit const Command kAclListCommand{"acl list", kAclListPage, &with_cluster<declare_acl_list, list_access_rules>};

}  // namespace weir::cli
