// Before the first batch of a transaction goes into a partition that this broker leads, the transaction's coordinator must know
// of the partition: it is asked to add it (clients of transactions of version 2), or whether its client did (those before).
//
// Owner    node. Shard    the broker shard.
// Holds    - only who leads the partition waits; a coordinator answers at once
//          - what an answer admits is still refused when the transaction has ended meanwhile: storage/transaction_guard.h
#pragma once

#include <map>
#include <string>
#include <vector>

#include "weir/coordinator/peers.h"
#include "weir/metadata/service.h"
#include "weir/replication/partition.h"
#include "weir/runtime/environment.h"

namespace weir::server {

using runtime::Task;

// Whose transaction, and what its client understands.
struct TransactionClient {
  std::string transactional_id;
  ProducerId producer_id;
  ProducerEpoch producer_epoch;
  bool adds_partitions = false;     // its requests do
  bool supports_abortable = false;  // TRANSACTION_ABORTABLE; before, INVALID_TXN_STATE
};

// A partition that a request of a transaction writes to.
struct VerifiedPartition {
  replication::PartitionRef partition;
  int32_t base_sequence = -1;
  storage::TransactionGuard guard = storage::TransactionGuard::kNone;  // what to append with
  ErrorCode error = ErrorCode::kNone;
};

class TxnVerifier {
 public:
  // Markers of the producer's earlier transaction may be on their way: as long as Kafka's leaders wait for them.
  static constexpr Duration kMarkersWaitMax = std::chrono::milliseconds(100);

  TxnVerifier(runtime::Environment& environment, metadata::MetadataService& metadata)
      : environment_(environment), metadata_(metadata) {}
  // How coordinators are reached; outlives the last question. Before, no transaction is known.
  void set_peers(coordinator::Peers& peers) { peers_ = &peers; }

  // Fills in guards and errors; does not wait where the transaction has begun in each partition. Errors: of the transaction
  // kInvalidTxnState, kTransactionAbortable, kInvalidProducerEpoch, kInvalidProducerIdMapping, kConcurrentTransactions (an
  // earlier one lacks markers), kUnknownTopicOrPartition, kOperationNotAttempted (another partition was refused); of its
  // coordinator kNetworkException, kNotCoordinator, kCoordinatorLoadInProgress, kCoordinatorNotAvailable.
  Task<void> verify(TransactionClient client, std::vector<VerifiedPartition>* partitions, rpc::Patience patience);

  // Markers of the producer are committed here: its next transaction may be able to begin.
  void markers_written(ProducerId producer);

 private:
  std::vector<VerifiedPartition*> acquire_guards(const TransactionClient& client,
                                                 std::vector<VerifiedPartition>& partitions) const;
  Task<Result<void>> send_request(const TransactionClient& client, const std::vector<VerifiedPartition*>& partitions,
                                  const rpc::Patience& patience);
  Result<BrokerId> coordinator_of(const std::string& transactional_id) const;
  // False when the time is over.
  Task<bool> await_markers(ProducerId producer, Deadline deadline, runtime::StopToken stop);

  runtime::Environment& environment_;
  metadata::MetadataService& metadata_;
  coordinator::Peers* peers_ = nullptr;
  std::map<ProducerId, runtime::WaitQueue> awaited_;  // of producers whose next transaction waits
};

}  // namespace weir::server
