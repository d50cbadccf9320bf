// Questions about transactions, and their end from outside.
//
// Owner    the caller; borrows the cluster.
// Shard    one.
// Errors   what the brokers answer; kUnsupportedVersion from those before 3.0; those of Cluster.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "weir/client/admin.h"
#include "weir/client/coordinator.h"
#include "weir/client/produce.h"

namespace weir::client {

// Whether a state that brokers tell is one of an open transaction: "Ongoing", or its markers are still being written.
inline bool is_open_state(std::string_view state) { return state == "Ongoing" || state.starts_with("Prepare"); }

struct ListedTransaction {
  std::string id;
  ProducerId producer = kNoProducerId;
  std::string state;  // "Ongoing", "CompleteCommit"...
  BrokerId coordinator = kNoBroker;
};

struct TransactionDescription {
  std::string id;
  std::string state;
  ProducerIdentity producer;
  Duration timeout{};
  TimestampMs started = kNoTimestamp;  // none: nothing is open
  PartitionSet partitions;             // the open transaction's
  runtime::Endpoint coordinator;
};

// A transaction as the leader of a partition sees it.
struct OpenTransaction {
  ProducerIdentity producer;
  Offset first = kNoOffset;
  TimestampMs last_written = kNoTimestamp;
  int32_t coordinator_epoch = -1;
  friend bool operator==(const OpenTransaction& a, const OpenTransaction& b) {
    return a.producer.id == b.producer.id && a.producer.epoch == b.producer.epoch && a.first == b.first;
  }
};

class TransactionAdmin {
 public:
  explicit TransactionAdmin(Cluster& cluster) : cluster_(cluster) {}

  // Every coordinator's, by id; of one producer alone when it is named.
  Task<Result<std::vector<ListedTransaction>>> list(std::optional<ProducerId> producer, Patience patience);
  // Errors: kTransactionalIdNotFound.
  Task<Result<TransactionDescription>> describe(std::string id, Patience patience);
  // Takes the id from whoever has it and aborts what he left open. Returns when readers no longer wait for it.
  Task<Result<void>> fence(const TransactionDescription& transaction, Patience patience);

  // The open transactions of a partition, by their first offset: the first one holds the last stable offset.
  Task<Result<std::vector<OpenTransaction>>> open_transactions(PartitionKey partition, Patience patience);
  // The transactional id whose transaction `producer` has open, as the log of the coordinators has it: unlike list() this does
  // not miss one whose coordinator is changing. None: nobody will ever end it. Reads that log whole.
  Task<Result<std::optional<std::string>>> find_in_log(ProducerId producer, Patience patience);
  // Writes an abort into one partition, past any coordinator. Only for a transaction that find_in_log does not know: any other
  // could be committed elsewhere.
  Task<Result<void>> write_abort(PartitionKey partition, OpenTransaction orphan, Patience patience);

 private:
  Task<Result<ConnectionPtr>> leader_of(const PartitionKey& partition, Patience patience);

  Cluster& cluster_;
};

}  // namespace weir::client
