// Ensures that a partition is registered with the transaction coordinator before the partition leader appends the transaction's
// first batch. With transaction version 2 the coordinator adds the partition; for older clients the coordinator verifies that the
// client has added it.
//
// Owner: the node.
//
// Shard: runs on the broker shard.
//
// Invariants:
// - Only the partition leader waits; the coordinator responds immediately.
// - A verified batch is still rejected if the transaction ends before the append (storage/transaction_guard.h).
#pragma once

#include <map>
#include <string>
#include <vector>

#include "weir/coordinator/peers.h"
#include "weir/metadata/service.h"
#include "weir/replication/partition.h"
#include "weir/runtime/environment.h"

namespace weir::server {

// The producer of a transaction, and the features of its request version.
struct TransactionClient {
  std::string transactional_id;
  ProducerId producer_id;
  ProducerEpoch producer_epoch;
  bool adds_partitions = false;     // true if the client's requests add partitions implicitly
  bool supports_abortable = false;  // supports TRANSACTION_ABORTABLE; older clients get INVALID_TXN_STATE
};

// A partition that a transactional request writes to.
struct VerifiedPartition {
  replication::PartitionRef partition;
  int32_t base_sequence = -1;
  storage::TransactionGuard guard = storage::TransactionGuard::kNone;  // must be passed to the append
  ErrorCode error = ErrorCode::kNone;
};

class TxnVerifier {
 public:
  // The maximum wait for the markers of the producer's previous transaction. Kafka uses the same value.
  static constexpr Duration kMarkersWaitMax = std::chrono::milliseconds(100);

  TxnVerifier(runtime::Environment& environment, metadata::MetadataService& metadata)
      : environment_(environment), metadata_(metadata) {}
  // Sets the client used to contact the coordinators. `peers` must outlive the last verification. Verification fails until this
  // is called.
  void set_peers(coordinator::Peers& peers) { peers_ = &peers; }

  // Sets the guard and error of each partition. It does not suspend if the transaction is already open in all of them.
  //
  // Transaction errors: kInvalidTxnState, kTransactionAbortable, kInvalidProducerEpoch, kInvalidProducerIdMapping,
  // kConcurrentTransactions (the previous transaction's markers are not yet written), kUnknownTopicOrPartition,
  // kOperationNotAttempted (another partition failed). Coordinator errors: kNetworkException, kNotCoordinator,
  // kCoordinatorLoadInProgress, kCoordinatorNotAvailable.
  Task<void> verify(TransactionClient client, std::vector<VerifiedPartition>* partitions, rpc::Patience patience);

  // Reports that markers of `producer` were committed on this broker, so its next transaction may be able to begin.
  void on_markers_written(ProducerId producer);

 private:
  std::vector<VerifiedPartition*> acquire_guards(const TransactionClient& client,
                                                 std::vector<VerifiedPartition>& partitions) const;
  Task<Result<void>> send_request(const TransactionClient& client, const std::vector<VerifiedPartition*>& partitions,
                                  const rpc::Patience& patience);
  Result<BrokerId> coordinator_of(const std::string& transactional_id) const;
  // Returns false on timeout or cancellation.
  Task<bool> wait_for_markers(ProducerId producer, Deadline deadline, runtime::StopToken stop);

  runtime::Environment& environment_;
  metadata::MetadataService& metadata_;
  coordinator::Peers* peers_ = nullptr;
  std::map<ProducerId, runtime::WaitQueue> marker_waiters_;  // producers waiting for markers
};

}  // namespace weir::server
