// weir user list.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "weir/cli/cluster_command.h"
#include "weir/client/admin_users.h"
#include "weir/codec/json_writer.h"

namespace weir::cli {
namespace {

constexpr std::string_view kUserListPage = R"(weir user list: list the users that have a password

usage: weir user list [options]

  {connection options}
  --json                      print one JSON object per line

example
  weir user list
)";

Task<Result<void>> list_users(ClientContext& context, ClusterArgs args) {
  WEIR_CO_TRY(const std::vector<client::User> users, co_await client::list_users(context.cluster, context.patience()));
  command::Table table({"USER", "MECHANISMS"});
  for (const client::User& user : users) {
    if (args.json) {
      command::print_json_line(
          codec::JsonWriter().begin_object().field("user", user.name).key("mechanisms").array(user.mechanisms).end_object());
    } else {
      table.add({user.name, fmt::format("{}", fmt::join(user.mechanisms, ", "))});
    }
  }
  if (!args.json) table.print();
  co_return Result<void>();
}

}  // namespace

extern constinit const Command kUserListCommand{"user list", kUserListPage, &with_cluster<declare_connection, list_users>};

}  // namespace weir::cli
