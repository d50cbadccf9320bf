// weir user remove.
#include <algorithm>

#include <fmt/format.h>

#include "weir/cli/acl/rule.h"
#include "weir/cli/cluster_command.h"
#include "weir/client/admin_users.h"
#include "weir/codec/json_writer.h"

namespace weir::cli {
namespace {

constexpr std::string_view kUserRemovePage = R"(weir user remove: delete a user with its permissions

usage: weir user remove NAME [options]

  {connection options}
  --json                      print one JSON object

The user's connections are closed and delegation tokens expire within a second. Views, alerts and sinks owned by the
user are paused until they are transferred to another user with the SQL statement REASSIGN OWNED BY alice TO bob.
The user's allow ACLs and role memberships are deleted. Deny ACLs and quotas remain, because the same name may also
log in with an OAuth token or a certificate.

example
  weir user remove alice
)";

struct UserRemoveArgs {
  ClusterArgs cluster;
  std::string name;
};

Task<Result<void>> remove_user(ClientContext& context, UserRemoveArgs args) {
  WEIR_CO_TRY(const std::vector<client::User> users, co_await client::list_users(context.cluster, context.patience()));
  const auto found = std::ranges::find(users, args.name, &client::User::name);
  if (found == users.end()) {
    co_return fail(ErrorCode::kInvalidArgument, fmt::format("user \"{}\" does not exist; see weir user list", args.name));
  }
  WEIR_CO_TRY(const client::RemovedUser removed, co_await client::remove_user(context.cluster, *found, context.patience()));
  if (args.cluster.json) {
    codec::JsonWriter json;
    json.begin_object().field("removed", args.name).field("removed_acls", removed.permissions.size());
    command::print_json_line(json.field("remaining_denials", removed.denials.size()).end_object());
    co_return Result<void>();
  }
  fmt::print("removed user {}\n", args.name);
  for (const client::AclBinding& acl : removed.permissions) fmt::print("removed: {}\n", text_of(acl));
  for (const client::AclBinding& acl : removed.denials) fmt::print("remains: {}\n", text_of(acl));
  co_return Result<void>();
}

void declare_user_remove(OptionList& options, UserRemoveArgs& args) {
  options.single_argument("name", args.name);
  options.cluster(args.cluster);
}

}  // namespace

extern constinit const Command kUserRemoveCommand{"user remove", kUserRemovePage,
                                                  &with_cluster<declare_user_remove, remove_user>};

}  // namespace weir::cli
