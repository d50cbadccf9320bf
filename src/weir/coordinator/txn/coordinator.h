// The transaction coordinator: serves the transactional IDs whose partition of __transaction_state this broker leads.
//
// Each request runs the state machine (machine.h) and appends the new state; the response waits until it is committed. When a
// transaction ends, the leaders of its partitions are asked to write markers. The next transaction can begin once all markers are
// written.
//
// Owner: the node. Subscribes to the metadata service after the PartitionManager.
//
// Shard: runs on the broker shard.
//
// Format: docs/formats/transaction-state.md
//
// Errors: in addition to the errors listed in machine.h, any request can fail with kNotCoordinator (another broker is the leader,
// or this one is stopping), kCoordinatorLoadInProgress or kCoordinatorNotAvailable (not committed in time, or no producer ID is
// available).
#pragma once

#include "weir/coordinator/peers.h"
#include "weir/coordinator/producer_ids.h"
#include "weir/coordinator/runtime/coordinator_runtime.h"
#include "weir/coordinator/txn/machine.h"
#include "weir/coordinator/txn/marker_queue.h"
#include "weir/coordinator/txn/options.h"
#include "weir/coordinator/txn/timeout_tracker.h"
#include "weir/coordinator/txn/txn_partition.h"

namespace weir::coordinator::txn {

class Coordinator final : public metadata::MetadataSubscriber {
 public:
  Coordinator(RuntimeServices services, Peers& peers, ProducerIds& producer_ids, Options options);

  // Starts aborting timed-out transactions and expiring unused transactional IDs.
  void start();
  // Fails all waiting and future requests with kNotCoordinator.
  void resign();
  // Waits for all background tasks. Call resign() first.
  Task<void> stop();

  Task<void> on_metadata(const metadata::MetadataDelta& delta, metadata::ImageRef image) override;

  // Returns the coordinator of `id`, creating __transaction_state if necessary. Errors: kCoordinatorNotAvailable.
  Task<Result<BrokerId>> coordinator_of(std::string id) { return runtime_.coordinator_of(std::move(id)); }

  // Handles InitProducerId and returns the new producer ID and epoch. Can also fail with kInvalidTransactionTimeout.
  Task<Result<Producer>> init(std::string id, Init request);
  Task<Result<void>> add(std::string id, Add request);
  // Returns one error code per partition: kNone if the partition is in the open transaction of `producer` and the record that
  // added it is committed.
  Task<Result<std::vector<ErrorCode>>> verify(std::string id, Producer producer, std::vector<TopicPartition> partitions);
  // Commits or aborts the transaction. In transaction version 2, returns the producer ID and epoch for the next transaction.
  Task<Result<Producer>> end(std::string id, End request);

  // Returns null if the ID is unknown. The result must not be kept across an await.
  Result<const TxnState*> find(std::string_view id) const;
  // Calls `visit(const std::string& id, const TxnState&)` for each ID. Returns false if some partitions are still loading.
  template <typename Visit>
  bool for_each(Visit visit) const {
    return runtime_.for_each([&](PartitionIndex, const CoordinatorPartition& txn_partition) {
      static_cast<const TxnPartition&>(txn_partition).for_each(visit);
    });
  }

 private:
  // The finalized transaction.version, used for aborts that the coordinator initiates.
  TxnVersion finalized_version() const;
  Result<std::shared_ptr<TxnPartition>> partition_for(std::string_view id) const;
  // Runs `decide(const TxnState*, const Now&)` and commits the result. If `decide` requests a new producer ID, it is called again
  // with one.
  template <typename Decide>
  Task<Result<Producer>> execute(std::string id, Decide decide);
  static Task<void> abort_timed_out(Coordinator* self, std::string id, Producer producer);
  static Task<void> check_timeouts_periodically(Coordinator* self);
  static Task<void> expire_ids_periodically(Coordinator* self);

  RuntimeServices services_;
  ProducerIds& producer_ids_;
  Options options_;
  metadata::ImageRef image_;  // the latest image passed to on_metadata()
  runtime::StopSource stop_;
  TimeoutTracker timeouts_;
  runtime::TaskGroup tasks_;
  MarkerQueue markers_;
  CoordinatorRuntime runtime_;
};

}  // namespace weir::coordinator::txn
