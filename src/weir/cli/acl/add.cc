// weir acl allow, weir acl deny.
#include <fmt/format.h>

#include "weir/cli/acl/rule.h"
#include "weir/command/client_command.h"
#include "weir/command/command.h"

namespace weir::cli {

using command::ClientContext;
using command::ClusterArgs;
using command::Command;
using command::OptionList;
using command::run_client;
using runtime::Task;

namespace {

constexpr std::string_view kAclAllowPage = R"(weir acl allow: lets a user do something

usage: weir acl allow USER OPERATION[,OPERATION...] TYPE NAME [options]

  USER                        alice; '*' is everybody
  OPERATION                   read, write, create, delete, alter, describe, all...
  TYPE                        topic, group, transactional-id, cluster (without a name), user, delegation-token
  NAME                        orders; 'orders.*' is each name that begins with "orders."; '*' is all

  --host ADDRESS              only from there
  -b, --bootstrap-server LIST host:port[,host:port...] (default localhost:9092)
  --command-config FILE       a client.properties that says who you are
  --data-dir DIR              ask the node of yours that keeps its data there
  --json                      the rules as JSON, one a line

Who may read, write, alter or delete may describe as well.

examples
  weir acl allow alice read topic 'orders.*'
  weir acl allow alice read group reports
)";

constexpr std::string_view kAclDenyPage = R"(weir acl deny: forbids a user something, whatever else allows it

usage: weir acl deny USER OPERATION[,OPERATION...] TYPE NAME [options]

  --host ADDRESS              only from there
  -b, --bootstrap-server LIST host:port[,host:port...] (default localhost:9092)
  --command-config FILE       a client.properties that says who you are
  --data-dir DIR              ask the node of yours that keeps its data there
  --json                      the rules as JSON, one a line

The words are those of weir acl allow.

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
  co_return Result<void>();
}

std::function<int()> declare_add(OptionList& options, security::Permission permission) {
  const auto args = std::make_shared<AclAddArgs>();
  args->permission = permission;
  args->rule.declare(options);
  options.cluster(args->cluster);
  return [args] { return run_client(*args, args->cluster, &add_access_rules); };
}
std::function<int()> declare_acl_allow(OptionList& options) { return declare_add(options, security::Permission::kAllow); }
std::function<int()> declare_acl_deny(OptionList& options) { return declare_add(options, security::Permission::kDeny); }

}  // namespace

extern constinit const Command kAclAllowCommand{"acl allow", kAclAllowPage, &declare_acl_allow};
extern constinit const Command kAclDenyCommand{"acl deny", kAclDenyPage, &declare_acl_deny};

}  // namespace weir::cli
