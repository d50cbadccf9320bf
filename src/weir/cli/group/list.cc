// weir group list.
#include <algorithm>

#include <fmt/format.h>

#include "weir/cli/cluster_command.h"
#include "weir/client/admin_groups.h"
#include "weir/codec/json_writer.h"

namespace weir::cli {
namespace {

constexpr std::string_view kGroupListPage = R"(weir group list: list the groups of a cluster

usage: weir group list [options]

  --state STATE               list only groups in this state (Stable, Empty, PreparingRebalance...); repeatable
  {connection options}
  --json                      print one JSON object per group

example
  weir group list --state Stable
)";

struct GroupListArgs {
  ClusterArgs cluster;
  std::vector<std::string> states;  // filter; empty: all states
};

Task<Result<void>> list_groups(ClientContext& context, GroupListArgs args) {
  client::GroupAdmin admin(context.cluster);
  WEIR_CO_TRY(const std::vector<client::ListedGroup> groups, co_await admin.list(context.patience()));
  Table table({"GROUP", "STATE", "TYPE", "PROTOCOL", ">COORDINATOR"});
  for (const client::ListedGroup& group : groups) {
    if (!args.states.empty() && std::ranges::find(args.states, group.state) == args.states.end()) continue;
    if (args.cluster.json) {
      codec::JsonWriter json;
      json.begin_object().field("group", group.name).field("state", group.state).field("type", group.type);
      command::print_json_line(json.field("protocol", group.protocol_type).field("coordinator", group.coordinator).end_object());
      continue;
    }
    const auto word = [](const std::string& text) { return text.empty() ? std::string("-") : printable(text); };
    table.add({printable(group.name), word(group.state), word(group.type), word(group.protocol_type),
               fmt::to_string(group.coordinator)});
  }
  if (!args.cluster.json) table.print();
  co_return Result<void>();
}

void declare_group_list(OptionList& options, GroupListArgs& args) {
  options.cluster(args.cluster);
  options.texts("--state", args.states);
}

}  // namespace

extern constinit const Command kGroupListCommand{"group list", kGroupListPage, &with_cluster<declare_group_list, list_groups>};

}  // namespace weir::cli
