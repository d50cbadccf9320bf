// What the commands of weir txn are about, as people name it.
#pragma once

#include <optional>
#include <string>

#include "weir/client/admin_transactions.h"
#include "weir/command/client_command.h"

namespace weir::cli {

// The transactional id, or a sentence that names the nearest one.
runtime::Task<Result<client::TransactionDescription>> find_transaction(command::ClientContext& context, std::string id);

// One of both.
struct TxnTarget {
  std::optional<client::TransactionDescription> transaction;
  std::optional<client::PartitionKey> partition;
};
// A transactional id, else "TOPIC-PARTITION" or "TOPIC:PARTITION". Errors: a sentence.
runtime::Task<Result<TxnTarget>> find_txn_target(command::ClientContext& context, std::string text);

// Who keeps readers with read_committed from the end of a partition.
struct PartitionTxnState {
  Offset stable;  // they see what lies before it
  Offset end;
  std::vector<client::OpenTransaction> open;             // by first offset: the first one holds `stable`
  std::optional<client::TransactionDescription> holder;  // as its coordinator knows it; none: nothing is open, or it is an orphan
};
runtime::Task<Result<PartitionTxnState>> fetch_txn_state(command::ClientContext& context, client::PartitionKey partition);

// "2026-11-28T10:00:00.250Z (3 min 2 s ago)".
std::string since_text(TimestampMs when, TimestampMs now);

}  // namespace weir::cli
