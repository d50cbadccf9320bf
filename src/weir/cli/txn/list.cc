// weir txn list.
#include <fmt/format.h>

#include "weir/cli/cluster_command.h"
#include "weir/cli/txn/target.h"
#include "weir/codec/json_writer.h"

namespace weir::cli {
namespace {

constexpr std::string_view kTxnListPage = R"(weir txn list: list the transactional IDs of a cluster

usage: weir txn list [options]

  --open                      list only IDs with an open transaction
  {connection options}
  --json                      print one JSON object per ID

By default, an ID expires a week after its last transaction (transactional.id.expiration.ms).

example
  weir txn list --open
)";

struct TxnListArgs {
  ClusterArgs cluster;
  bool open = false;
};

Task<Result<void>> list_transactions(ClientContext& context, TxnListArgs args) {
  client::TransactionAdmin admin(context.cluster);
  WEIR_CO_TRY(const std::vector<client::ListedTransaction> known, co_await admin.list(std::nullopt, context.patience()));
  Table table({"TRANSACTIONAL ID", "STATE", ">PRODUCER", ">COORDINATOR"});
  for (const client::ListedTransaction& one : known) {
    if (args.open && !client::is_open_state(one.state)) continue;
    if (args.cluster.json) {
      codec::JsonWriter json;
      json.begin_object().field("id", one.id).field("state", one.state).field("producer", one.producer);
      command::print_json_line(json.field("coordinator", one.coordinator).end_object());
    } else {
      table.add({printable(one.id), one.state, fmt::to_string(one.producer), fmt::to_string(one.coordinator)});
    }
  }
  if (!args.cluster.json) table.print();
  co_return Result<void>();
}

void declare_txn_list(OptionList& options, TxnListArgs& args) {
  options.cluster(args.cluster);
  options.flag("--open", args.open);
}

}  // namespace

extern constinit const Command kTxnListCommand{"txn list", kTxnListPage, &with_cluster<declare_txn_list, list_transactions>};

}  // namespace weir::cli
