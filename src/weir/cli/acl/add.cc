// weir acl allow, weir acl deny.
#include <fmt/format.h>

#include "weir/auth/principal.h"
#include "weir/auth/roles.h"
#include "weir/cli/acl/rule.h"
#include "weir/cli/cluster_command.h"

namespace weir::cli {
namespace {

constexpr std::string_view kAclAllowPage = R"(weir acl allow: grant a permission to a user

usage: weir acl allow USER OPERATION[,OPERATION...] TYPE NAME [options]

  USER                        user name; '*' matches all users; Role:NAME matches the members of a role
  OPERATION                   read, write, create, delete, alter, describe, all...
  TYPE                        topic, group, transactional-id, cluster (takes no name), user, delegation-token
  NAME                        resource name; 'orders.*' matches the prefix "orders."; '*' matches all names

  --host ADDRESS              apply only to clients at this IP address or in this CIDR range
  {connection options}
  --json                      print one JSON object per line

The read, write, alter and delete permissions imply describe.

examples
  weir acl allow alice read topic 'orders.*'
  weir acl allow alice read group reports
  weir acl allow Role:finance read group 'billing.*'
)";

constexpr std::string_view kAclDenyPage = R"(weir acl deny: deny a permission to a user, overriding any allow rule

usage: weir acl deny USER OPERATION[,OPERATION...] TYPE NAME [options]

  --host ADDRESS              apply only to clients at this IP address or in this CIDR range
  {connection options}
  --json                      print one JSON object per line

The arguments are the same as for weir acl allow.

example
  weir acl deny '*' read topic salaries
)";

struct AclAddArgs {
  ClusterArgs cluster;
  RuleArgs rule;
  security::Permission permission = security::Permission::kAllow;
};

Task<Result<void>> add_access_rules(ClientContext& context, AclAddArgs args) {
  WEIR_CO_TRY(const std::vector<client::AclBinding> rules, args.rule.rules(args.permission));
  WEIR_CO_CHECK(co_await client::create_acls(context.cluster, rules, context.patience()));
  for (const client::AclBinding& rule : rules) fmt::print("{}\n", args.cluster.json ? json_of(rule) : text_of(rule));
  if (const std::string why = why_unmatchable(rules.front()); !why.empty())
    report_warning(fmt::format("the ACL was added, but can never match: {}", why));
  const auth::Principal grantee = auth::Principal::parse(rules.front().principal);
  if (grantee.type != auth::kRole) co_return Result<void>();
  const Result<security::Memberships> memberships = co_await read_memberships(context.cluster, context.patience());
  const bool defines_role = rules.front().resource.starts_with(auth::kRoleGroupPrefix);
  if (memberships && !defines_role && roles_held_by(*memberships, rules.front().principal).empty())
    report_warning(fmt::format("the ACL was added, but role \"{}\" does not exist; use CREATE ROLE in SQL", grantee.name));
  co_return Result<void>();
}

template <security::Permission kPermission>
void declare_add(OptionList& options, AclAddArgs& args) {
  args.permission = kPermission;
  args.rule.declare(options);
  options.cluster(args.cluster);
}

}  // namespace

extern constinit const Command kAclAllowCommand{"acl allow", kAclAllowPage,
                                                &with_cluster<declare_add<security::Permission::kAllow>, add_access_rules>};
extern constinit const Command kAclDenyCommand{"acl deny", kAclDenyPage,
                                               &with_cluster<declare_add<security::Permission::kDeny>, add_access_rules>};

}  // namespace weir::cli
