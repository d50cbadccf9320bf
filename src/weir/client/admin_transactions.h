// Admin requests that list, describe and abort transactions.
//
// Owner: the caller. Borrows the cluster.
//
// Shard: confined to a single shard.
//
// Errors: the brokers' errors; kUnsupportedVersion from brokers older than 3.0; any error from Cluster.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "weir/client/admin.h"
#include "weir/client/coordinator.h"
#include "weir/client/produce.h"

namespace weir::client {

// Returns whether a transaction in `state` is ongoing or its markers are still being written.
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
  TimestampMs started = kNoTimestamp;  // kNoTimestamp if no transaction is open
  PartitionSet partitions;             // partitions in the open transaction
  runtime::Endpoint coordinator;
};

// An open transaction as reported by a partition's leader.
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

  // Lists the transactional IDs of all coordinators, sorted, optionally filtered by `producer`.
  Task<Result<std::vector<ListedTransaction>>> list(std::optional<ProducerId> producer, Patience patience);
  // Errors: kTransactionalIdNotFound.
  Task<Result<TransactionDescription>> describe(std::string id, Patience patience);
  // Fences the current producer and aborts its open transaction. Returns when the transaction no longer blocks consumers.
  Task<Result<void>> fence(const TransactionDescription& transaction, Patience patience);

  // Returns a partition's open transactions, sorted by first offset. The first one determines the last stable offset.
  Task<Result<std::vector<OpenTransaction>>> open_transactions(PartitionKey partition, Patience patience);
  // Reads the whole transaction state log and returns the transactional ID under which `producer` has an open transaction. Unlike
  // list(), this also finds a transaction whose coordinator is failing over. nullopt means that the transaction is hanging.
  Task<Result<std::optional<std::string>>> find_in_log(ProducerId producer, Patience patience);
  // Writes an abort marker to one partition, bypassing the coordinator. Use it only for a hanging transaction, one that
  // find_in_log() does not find. Any other transaction could still be committed in its other partitions.
  Task<Result<void>> write_abort(PartitionKey partition, OpenTransaction orphan, Patience patience);

 private:
  Task<Result<ConnectionPtr>> leader_of(const PartitionKey& partition, Patience patience);

  Cluster& cluster_;
};

}  // namespace weir::client
