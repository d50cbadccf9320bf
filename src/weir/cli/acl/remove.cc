// weir acl remove.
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

constexpr std::string_view kAclRemovePage = R"(weir acl remove: takes access rules away

usage: weir acl remove USER OPERATION[,OPERATION...] TYPE NAME [options]
       weir acl remove USER --all [options]

  --all                       every rule of the user
  --host ADDRESS              of the rule that holds only from there
  -b, --bootstrap-server LIST host:port[,host:port...] (default localhost:9092)
  --command-config FILE       a client.properties that says who you are
  --data-dir DIR              ask the node of yours that keeps its data there
  --json                      the rules that went as JSON, one a line

The words are those of weir acl allow, and of weir acl list. Rules that allow and rules that deny both go.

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
    return fail(ErrorCode::kInvalidArgument, "--all takes every rule: name only the user");
  if (args.all) {
    client::AclFilter every{.principal = principal_named(args.rule.user)};
    if (!args.rule.host.empty()) every.host = args.rule.host;
    return std::vector{std::move(every)};
  }
  if (args.rule.type.empty()) return fail(ErrorCode::kInvalidArgument, "which rule? OPERATION TYPE NAME, or --all");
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
  if (removed.empty()) co_return fail(ErrorCode::kNotFound, "there is no such rule: weir acl list shows them");
  for (const client::AclBinding& rule : removed)
    fmt::print("{}\n", args.cluster.json ? json_of(rule) : "removed: " + text_of(rule));
  co_return Result<void>();
}

std::function<int()> declare_acl_remove(OptionList& options) {
  const auto args = std::make_shared<AclRemoveArgs>();
  options.text("user", args->rule.user).required();
  options.text("operation", args->rule.operations);
  options.text("type", args->rule.type);
  options.text("name", args->rule.name);
  options.text("--host", args->rule.host);
  options.flag("--all", args->all);
  options.cluster(args->cluster);
  return [args] { return run_client(*args, args->cluster, &remove_access_rules); };
}

}  // namespace

extern constinit const Command kAclRemoveCommand{"acl remove", kAclRemovePage, &declare_acl_remove};

}  // namespace weir::cli
