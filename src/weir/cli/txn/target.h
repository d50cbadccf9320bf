// Resolves the argument of the `weir txn` commands: a transactional ID or a partition.
#pragma once

#include <optional>
#include <string>

#include "weir/client/admin_transactions.h"
#include "weir/command/client_command.h"

namespace weir::cli {

// Describes the transaction `id`. Errors: kTransactionalIdNotFound; the message suggests the closest known ID.
runtime::Task<Result<client::TransactionDescription>> find_transaction(command::ClientContext& context, std::string id);

struct TxnTargetArgs {
  command::ClusterArgs cluster;
  std::string target;
};
inline void declare_txn_target(command::OptionList& options, TxnTargetArgs& args) {
  options.cluster(args.cluster);
  options.single_argument("subject", args.target);
}

// Exactly one member is set.
struct TxnTarget {
  std::optional<client::TransactionDescription> transaction;
  std::optional<client::PartitionKey> partition;
};
// Interprets `text` as a transactional ID, or else as "TOPIC-PARTITION" or "TOPIC:PARTITION". Errors: kTransactionalIdNotFound if
// it is neither.
runtime::Task<Result<TxnTarget>> find_txn_target(command::ClientContext& context, std::string text);

// The open transactions that block read_committed consumers of a partition.
struct PartitionTxnState {
  Offset last_stable_offset;
  Offset end;
  std::vector<client::OpenTransaction> open;  // sorted by first offset; the first determines `last_stable_offset`
  std::optional<client::TransactionDescription>
      blocking_transaction;  // the coordinator's view of open[0]; nullopt if none is open or it is hanging
};
runtime::Task<Result<PartitionTxnState>> fetch_txn_state(command::ClientContext& context, client::PartitionKey partition);

// Returns text like "2026-11-28T10:00:00.250Z (3 min 2 s ago)".
std::string since_text(TimestampMs when, TimestampMs now);

}  // namespace weir::cli
