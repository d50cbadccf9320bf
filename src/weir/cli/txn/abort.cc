// weir txn abort.
//
// A transaction that a coordinator knows is aborted through that coordinator, in all of its partitions. Writing an abort marker
// to one partition would let the producer commit the rest. Only a hanging transaction (an orphan, caused by a record that arrived
// after its transaction ended) gets a marker directly. The transaction state log tells the two cases apart.

#include <fmt/format.h>

#include "weir/base/amounts.h"
#include "weir/base/parse_prefix.h"
#include "weir/cli/cluster_command.h"
#include "weir/cli/txn/target.h"
#include "weir/codec/json_writer.h"

namespace weir::cli {

using client::OpenTransaction;
using client::PartitionKey;
using client::TransactionDescription;

namespace {

constexpr std::string_view kTxnAbortPage = R"(weir txn abort: abort an open transaction

usage: weir txn abort ID|TOPIC-PARTITION [options]

  {connection options}
  --json                      print one JSON object

Aborts the transaction in all of its partitions and fences its producer, which must then be reinitialized. Given a
partition, aborts the oldest open transaction in it (see weir txn diagnose). A hanging transaction, which no coordinator
knows, is aborted only in that partition, and only once it is older than transaction.max.timeout.ms.

examples
  weir txn abort billing-1
  weir txn abort orders-3
)";

constexpr int64_t kMaxTimeoutDefaultMs = 900'000;

Task<Result<void>> abort_by_id(ClientContext& context, TransactionDescription one, bool as_json) {
  if (!client::is_open_state(one.state)) {
    co_return fail(ErrorCode::kInvalidTxnState,
                   fmt::format("transactional id \"{}\" has no open transaction (state {})", one.id, one.state));
  }
  if (one.state == "PrepareCommit") {
    co_return fail(ErrorCode::kInvalidTxnState,
                   fmt::format("the transaction of \"{}\" is already committed; its commit markers are being written", one.id));
  }
  WEIR_CO_CHECK(co_await client::TransactionAdmin(context.cluster).fence(one, context.patience()));
  if (as_json)
    command::print_json_line(codec::JsonWriter().begin_object().field("id", one.id).field("aborted", true).end_object());
  else
    fmt::print("aborted the transaction of {}; its producer {} is fenced\n", printable(one.id), one.producer.id);
  co_return Result<void>();
}

// Returns the partition leader's transaction.max.timeout.ms. No live transaction is older than that.
Task<Result<Duration>> max_transaction_timeout(ClientContext& context, PartitionKey partition) {
  WEIR_CO_TRY(const client::TopicPtr topic, co_await context.cluster.topic(partition.topic, context.patience()));
  const std::string leader = fmt::to_string(topic->partition(partition.index)->leader);
  WEIR_CO_TRY(const auto configs,
              co_await context.admin.describe_configs({client::ResourceType::kBroker, leader}, context.patience()));
  int64_t longest_ms = kMaxTimeoutDefaultMs;
  for (const client::ConfigEntry& one : configs) {
    if (one.name == "transaction.max.timeout.ms" && one.value) longest_ms = parse_prefix(*one.value, longest_ms);
  }
  co_return longest_ms * 1ms;
}

Task<Result<void>> abort_orphan(ClientContext& context, PartitionKey key, OpenTransaction orphan, bool as_json) {
  client::TransactionAdmin admin(context.cluster);
  const std::string name = fmt::format("{}-{}", key.topic, key.index);
  WEIR_CO_TRY(const Duration longest, co_await max_transaction_timeout(context, key));
  const Duration age = (context.env.clock.wall_ms() - orphan.last_written) * 1ms;
  if (age <= longest) {
    co_return fail(
        ErrorCode::kInvalidTxnState,
        fmt::format(
            "{}: no coordinator knows the transaction of producer {}, but it may still be active: its last write was {} ago\n"
            "try again when it has been idle for more than {}",
            name, orphan.producer.id, duration_text(age), duration_text(longest)));
  }
  WEIR_CO_TRY(const std::optional<std::string> owner, co_await admin.find_in_log(orphan.producer.id, context.patience()));
  if (owner) {
    co_return fail(ErrorCode::kCoordinatorNotAvailable,
                   fmt::format("{}: the transaction belongs to \"{}\", whose coordinator is unavailable\n"
                               "try again when all brokers are up; check with weir doctor",
                               name, *owner));
  }
  WEIR_CO_TRY(const auto open, co_await admin.open_transactions(key, context.patience()));
  if (open.empty() || !(open.front() == orphan))
    co_return fail(ErrorCode::kInvalidTxnState, fmt::format("{}: the transaction has already ended", name));
  WEIR_CO_CHECK(co_await admin.write_abort(key, orphan, context.patience()));
  if (as_json) {
    codec::JsonWriter json;
    json.begin_object().field("topic", key.topic).field("partition", key.index).field("producer", orphan.producer.id);
    command::print_json_line(json.field("aborted", true).end_object());
  } else {
    fmt::print("aborted the hanging transaction of producer {} in {}, which started at offset {}\n", orphan.producer.id,
               printable(name), orphan.first);
  }
  co_return Result<void>();
}

Task<Result<void>> abort_transaction(ClientContext& context, TxnTargetArgs args) {
  WEIR_CO_TRY(TxnTarget target, co_await find_txn_target(context, args.target));
  if (target.transaction) co_return co_await abort_by_id(context, std::move(*target.transaction), args.cluster.json);
  const PartitionKey key = *target.partition;
  WEIR_CO_TRY(PartitionTxnState state, co_await fetch_txn_state(context, key));
  if (state.open.empty())
    co_return fail(ErrorCode::kInvalidTxnState, fmt::format("{}-{} has no open transaction", key.topic, key.index));
  if (state.blocking_transaction)
    co_return co_await abort_by_id(context, std::move(*state.blocking_transaction), args.cluster.json);
  co_return co_await abort_orphan(context, key, state.open.front(), args.cluster.json);
}

}  // namespace

extern constinit const Command kTxnAbortCommand{"txn abort", kTxnAbortPage, &with_cluster<declare_txn_target, abort_transaction>};

}  // namespace weir::cli
