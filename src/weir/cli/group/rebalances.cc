// weir group rebalances.
#include <fmt/format.h>

#include "weir/cli/any_command.h"
#include "weir/codec/percent.h"
#include "weir/command/node_client.h"

namespace weir::cli {

using command::NodeArgs;
using command::NodeClient;

namespace {

constexpr std::string_view kGroupRebalancesPage =
    R"(weir group rebalances: show the cause and duration of a group's recent rebalances

usage: weir group rebalances NAME [options]

  --json                      print one JSON object
  --url URL                   HTTP address of the group's coordinator (default http://localhost:8080)
  {credential options}

The group's coordinator keeps the last 32 rebalances in memory.

example
  weir group rebalances billing
)";

struct GroupRebalancesArgs {
  NodeArgs node;
  std::string name;
};

std::string text_in(const codec::JsonValue& row, std::string_view name) {
  const codec::JsonValue* const field = row.field(name);
  return field == nullptr || field->is_null() ? "" : printable(field->text);
}

Task<Result<void>> show_rebalances(NodeClient& node, const GroupRebalancesArgs& args) {
  WEIR_CO_TRY(const codec::JsonValue response, co_await node.get("/rebalances?group=" + codec::percent_encoded(args.name)));
  if (args.node.json) {
    fmt::print("{}\n", codec::json_text_of(response));
    co_return Result<void>();
  }
  const codec::JsonValue* const rebalances = response.field("rebalances");
  if (rebalances == nullptr || rebalances->items.empty()) {
    fmt::print("group {} has not rebalanced since this node became its coordinator\n", printable(args.name));
    co_return Result<void>();
  }
  command::Table table({"STARTED", ">EPOCH", ">DURATION", "REASON"});
  for (const codec::JsonValue& one : rebalances->items) {
    const codec::JsonValue* const began = one.field("began");
    const std::string took = text_in(one, "took_ms");
    const std::string who = text_in(one, "who");
    table.add({iso_text(began == nullptr ? 0 : began->whole.value_or(0)), text_in(one, "epoch"),
               took.empty() ? "in progress" : took + " ms",
               who.empty() ? text_in(one, "what") : who + " " + text_in(one, "what")});
  }
  table.print();
  co_return Result<void>();
}

void declare_group_rebalances(OptionList& options, GroupRebalancesArgs& args) {
  options.text("name", args.name).required();
  options.flag("--json", args.node.json);
  command::add_node_options(options, args.node);
}

int start_group_rebalances(const GroupRebalancesArgs& args) {
  return command::run_node_command(args.node, [&args](NodeClient& node) { return show_rebalances(node, args); });
}

}  // namespace

extern constinit const Command kGroupRebalancesCommand{"group rebalances", kGroupRebalancesPage,
                                                       &command::action<declare_group_rebalances, start_group_rebalances>};

}  // namespace weir::cli
