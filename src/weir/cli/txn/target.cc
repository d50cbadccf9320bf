#include "weir/cli/txn/target.h"

#include <fmt/format.h>

#include "weir/base/amounts.h"
#include "weir/base/text.h"
#include "weir/cli/any_command.h"
#include "weir/command/words.h"

namespace weir::cli {

using client::PartitionKey;
using client::TransactionDescription;
using command::ClientContext;

namespace {

// Parses "orders-3" and "orders:3".
std::optional<PartitionKey> partition_named(const std::string& text) {
  const size_t at = text.find_last_of("-:");
  if (at == std::string::npos || at == 0) return std::nullopt;
  const auto index = parse_integer<int32_t>(text.substr(at + 1), {.min = 0});
  if (!index) return std::nullopt;
  return PartitionKey{text.substr(0, at), PartitionIndex(*index)};
}

Task<Error> no_such_id(ClientContext& context, std::string id, std::string what) {
  std::vector<std::string> names;
  const auto known = co_await client::TransactionAdmin(context.cluster).list(std::nullopt, context.patience());
  if (known)
    for (const client::ListedTransaction& one : *known) names.push_back(one.id);
  const std::string hint = command::nearest_hint(id, names);
  co_return Error(ErrorCode::kTransactionalIdNotFound,
                  fmt::format("{} on {}{}", what, context.bootstrap, hint.empty() ? "\nsee weir txn list" : hint));
}

}  // namespace

Task<Result<TransactionDescription>> find_transaction(ClientContext& context, std::string id) {
  auto found = co_await client::TransactionAdmin(context.cluster).describe(id, context.patience());
  if (found || found.error().code() != ErrorCode::kTransactionalIdNotFound) co_return found;
  const Error error = co_await no_such_id(context, id, fmt::format("transactional id \"{}\" does not exist", id));
  co_return fail(error);
}

Task<Result<TxnTarget>> find_txn_target(ClientContext& context, std::string text) {
  auto found = co_await client::TransactionAdmin(context.cluster).describe(text, context.patience());
  if (found) co_return TxnTarget{std::move(*found), std::nullopt};
  if (found.error().code() != ErrorCode::kTransactionalIdNotFound) co_return fail(found.error());
  const std::optional<PartitionKey> partition = partition_named(text);
  if (partition) {
    const auto topic = co_await context.cluster.topic(partition->topic, context.patience());
    if (topic && (*topic)->partition(partition->index) != nullptr) co_return TxnTarget{std::nullopt, partition};
    if (!topic && topic.error().code() != ErrorCode::kUnknownTopicOrPartition) co_return fail(topic.error());
  }
  const Error error = co_await no_such_id(
      context, text, fmt::format("\"{}\" is neither a transactional id nor a partition (TOPIC-PARTITION)", text));
  co_return fail(error);
}

Task<Result<PartitionTxnState>> fetch_txn_state(ClientContext& context, PartitionKey partition) {
  client::TransactionAdmin admin(context.cluster);
  const auto offset = [&](client::Isolation isolation) {
    return context.admin.list_offsets(partition.topic, {partition.index}, client::kLatest, context.patience(), isolation);
  };
  PartitionTxnState state;
  WEIR_CO_TRY(state.open, co_await admin.open_transactions(partition, context.patience()));
  WEIR_CO_TRY(const auto stable, co_await offset(client::Isolation::kReadCommitted));
  WEIR_CO_TRY(const auto end, co_await offset(client::Isolation::kReadUncommitted));
  state.last_stable_offset = stable.front().offset;
  state.end = end.front().offset;
  if (state.open.empty()) co_return state;
  WEIR_CO_TRY(const auto known, co_await admin.list(state.open.front().producer.id, context.patience()));
  for (const client::ListedTransaction& one : known) {
    WEIR_CO_TRY(TransactionDescription holder, co_await admin.describe(one.id, context.patience()));
    // If the transaction has ended in the meantime, the coordinator no longer lists the partition.
    if (holder.partitions.contains(partition)) state.blocking_transaction = std::move(holder);
  }
  co_return state;
}

std::string since_text(TimestampMs when, TimestampMs now) {
  return fmt::format("{} ({} ago)", iso_text(when), duration_text(std::max<int64_t>(0, now - when) * 1ms));
}

}  // namespace weir::cli
