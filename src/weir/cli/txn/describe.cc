// weir txn describe.
#include <fmt/format.h>

#include "weir/base/amounts.h"
#include "weir/cli/cluster_command.h"
#include "weir/cli/txn/target.h"
#include "weir/codec/json_writer.h"
#include "weir/command/group_command.h"

namespace weir::cli {

using client::TransactionDescription;

namespace {

constexpr std::string_view kTxnDescribePage = R"(weir txn describe: show the state, producer and partitions of transactional IDs

usage: weir txn describe ID... [options]

  {connection options}
  --json                      print one JSON object per ID

example
  weir txn describe billing-1
)";

struct TxnDescribeArgs {
  ClusterArgs cluster;
  std::vector<std::string> ids;
};

void print_transaction(const TransactionDescription& one, TimestampMs now) {
  fmt::print("transactional id {}\nstate {}\nproducer {}, epoch {}\ntimeout {}\ncoordinator {}\n", printable(one.id), one.state,
             one.producer.id, one.producer.epoch, duration_text(one.timeout), one.coordinator.text());
  if (one.started != kNoTimestamp) fmt::print("open since {}\n", since_text(one.started, now));
  if (!one.partitions.empty()) fmt::print("partitions {}\n", printable(command::partitions_text(one.partitions)));
}

void print_transaction_json(const TransactionDescription& one) {
  codec::JsonWriter json;
  json.begin_object().field("id", one.id).field("state", one.state).field("producer", one.producer.id);
  json.field("epoch", one.producer.epoch).field("timeout_ms", one.timeout / 1ms);
  json.field("started", one.started == kNoTimestamp ? std::nullopt : std::optional(one.started));
  json.field("coordinator", one.coordinator.text()).key("partitions").begin_array();
  for (const client::PartitionKey& key : one.partitions) {
    json.begin_object().field("topic", key.topic).field("partition", key.index).end_object();
  }
  command::print_json_line(json.end_array().end_object());
}

Task<Result<void>> describe_transactions(ClientContext& context, TxnDescribeArgs args) {
  bool first = true;
  for (const std::string& id : args.ids) {
    WEIR_CO_TRY(const TransactionDescription one, co_await find_transaction(context, id));
    if (!first && !args.cluster.json) fmt::print("\n");
    first = false;
    if (args.cluster.json)
      print_transaction_json(one);
    else
      print_transaction(one, context.env.clock.wall_ms());
  }
  co_return Result<void>();
}

void declare_txn_describe(OptionList& options, TxnDescribeArgs& args) {
  options.cluster(args.cluster);
  options.texts("ids", args.ids).required();
}

}  // namespace

extern constinit const Command kTxnDescribeCommand{"txn describe", kTxnDescribePage,
                                                   &with_cluster<declare_txn_describe, describe_transactions>};

}  // namespace weir::cli
