// weir txn diagnose.
#include <fmt/format.h>

#include "weir/base/amounts.h"
#include "weir/cli/cluster_command.h"
#include "weir/cli/txn/target.h"
#include "weir/codec/json_writer.h"

namespace weir::cli {

using client::PartitionKey;
using client::TransactionDescription;

namespace {

constexpr std::string_view kTxnDiagnosePage = R"(weir txn diagnose: show which transaction blocks read_committed consumers

usage: weir txn diagnose ID|TOPIC-PARTITION [options]

  {connection options}
  --json                      print one JSON object

A read_committed consumer reads only up to the last stable offset (LSO), where the partition's oldest open
transaction begins. Given a partition, shows that transaction's producer, start time and timeout. Given a
transactional ID, shows the partitions of its transaction and the transaction that blocks each of them.

examples
  weir txn diagnose orders-3
  weir txn diagnose billing-1
)";

// Returns text like "times out in 55 s (timeout 1 min 0 s)".
std::string end_text(const TransactionDescription& one, TimestampMs now) {
  if (one.state != "Ongoing") return fmt::format("completing ({})", one.state);
  const auto left = one.started * 1ms + one.timeout - now * 1ms;
  if (left <= Duration::zero()) return "timed out; the coordinator is about to abort it";
  return fmt::format("times out in {} (timeout {})", duration_text(left), duration_text(one.timeout));
}

std::string holder_name(const PartitionTxnState& state) {
  if (state.blocking_transaction) return printable(state.blocking_transaction->id);
  return state.open.empty() ? "-" : fmt::format("producer {}", state.open.front().producer.id);
}

void print_partition(const PartitionKey& key, const PartitionTxnState& state, TimestampMs now) {
  const std::string name = fmt::format("{}-{}", printable(key.topic), key.index);
  if (state.open.empty()) {
    fmt::print("{}: no open transaction; all records up to offset {} are readable\n", name, state.end);
    return;
  }
  const client::OpenTransaction& oldest = state.open.front();
  fmt::print("{}: read_committed consumers are blocked at offset {}; the log ends at {}\n", name, state.last_stable_offset,
             state.end);
  if (state.blocking_transaction) {
    fmt::print("held by transactional id {}, producer {} epoch {}\nopen since {}\n{}\n",
               printable(state.blocking_transaction->id), oldest.producer.id, oldest.producer.epoch,
               since_text(state.blocking_transaction->started, now), end_text(*state.blocking_transaction, now));
  } else {
    fmt::print("held by producer {} epoch {}: a hanging transaction, which no coordinator knows\nlast written {}\n",
               oldest.producer.id, oldest.producer.epoch, since_text(oldest.last_written, now));
  }
  if (state.open.size() > 1)
    fmt::print("{} also open\n", state.open.size() == 2 ? "1 later transaction is"
                                                        : fmt::format("{} later transactions are", state.open.size() - 1));
  fmt::print("to abort it now, run: weir txn abort {}\n",
             state.blocking_transaction ? printable(state.blocking_transaction->id) : name);
}

void write_partition_state(codec::JsonWriter& json, const PartitionKey& key, const PartitionTxnState& state) {
  json.begin_object().field("topic", key.topic).field("partition", key.index);
  json.field("stable", state.last_stable_offset).field("end", state.end).field("open", state.open.size()).key("held_by");
  if (state.open.empty()) {
    json.null().end_object();
    return;
  }
  const client::OpenTransaction& oldest = state.open.front();
  const std::optional<TransactionDescription>& holder = state.blocking_transaction;
  json.begin_object().field("id", holder.transform([](const auto& one) { return one.id; }));
  json.field("producer", oldest.producer.id).field("epoch", oldest.producer.epoch).field("last_written", oldest.last_written);
  json.field("started", holder.transform([](const auto& one) { return one.started; }));
  json.field("timeout_ms", holder.transform([](const auto& one) { return one.timeout / 1ms; }));
  json.end_object().end_object();
}

Task<Result<void>> explain_id(ClientContext& context, TransactionDescription one, bool as_json) {
  std::vector<std::pair<PartitionKey, PartitionTxnState>> states;
  for (const PartitionKey& key : one.partitions) {
    if (key.topic.starts_with("__")) continue;  // internal topics, such as __consumer_offsets
    WEIR_CO_TRY(PartitionTxnState state, co_await fetch_txn_state(context, key));
    states.emplace_back(key, std::move(state));
  }
  if (as_json) {
    codec::JsonWriter json;
    json.begin_object().field("id", one.id).field("state", one.state).key("partitions").begin_array();
    for (const auto& [key, state] : states) write_partition_state(json, key, state);
    command::print_json_line(json.end_array().end_object());
    co_return Result<void>();
  }
  if (!client::is_open_state(one.state)) {
    fmt::print("{}: no open transaction (state {})\n", printable(one.id), one.state);
    co_return Result<void>();
  }
  const TimestampMs now = context.env.clock.wall_ms();
  fmt::print("{}: open since {}\n{}\n", printable(one.id), since_text(one.started, now), end_text(one, now));
  if (states.empty()) co_return Result<void>();
  Table table({"TOPIC", ">PARTITION", ">LSO", ">END", "HELD BY"});
  for (const auto& [key, state] : states) {
    table.add({printable(key.topic), fmt::to_string(key.index), fmt::to_string(state.last_stable_offset),
               fmt::to_string(state.end), holder_name(state)});
  }
  fmt::print("\n");
  table.print();
  co_return Result<void>();
}

Task<Result<void>> explain_wait(ClientContext& context, TxnTargetArgs args) {
  WEIR_CO_TRY(TxnTarget target, co_await find_txn_target(context, args.target));
  if (target.transaction) co_return co_await explain_id(context, std::move(*target.transaction), args.cluster.json);
  const PartitionKey key = *target.partition;
  WEIR_CO_TRY(const PartitionTxnState state, co_await fetch_txn_state(context, key));
  if (args.cluster.json) {
    codec::JsonWriter json;
    write_partition_state(json, key, state);
    command::print_json_line(json);
  } else {
    print_partition(key, state, context.env.clock.wall_ms());
  }
  co_return Result<void>();
}

}  // namespace

extern constinit const Command kTxnDiagnoseCommand{"txn diagnose", kTxnDiagnosePage,
                                                   &with_cluster<declare_txn_target, explain_wait>};

}  // namespace weir::cli
