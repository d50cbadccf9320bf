// Coordinates the transactions whose id belongs to a partition of __transaction_state that this broker leads.
//
// Decides by machine.h and writes it down; the answer comes when that is committed. Then the leaders of the transaction's
// partitions are asked for their markers, and when each has written its own the next transaction may begin.
//
// Owner    node; subscribes to the metadata service after the PartitionManager.
// Shard    the broker shard.
// Format   docs/formats/transaction-state.md
// Errors   of all requests: kNotCoordinator (another broker leads, or this one is stopping), kCoordinatorLoadInProgress,
//          kCoordinatorNotAvailable (not committed in time, or no producer id could be had); besides those of machine.h.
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

  // Begins to end transactions whose time is up, and to forget ids.
  void start();
  // Whoever waits hears kNotCoordinator, and nothing more is taken.
  void resign();
  // Resolves when no task of ours is left; after resign().
  Task<void> stop();

  Task<void> on_metadata(const metadata::MetadataDelta& delta, metadata::ImageRef image) override;

  // The broker that coordinates `id`; makes __transaction_state when it is missing. Errors: kCoordinatorNotAvailable.
  Task<Result<BrokerId>> coordinator_of(std::string id) { return runtime_.coordinator_of(std::move(id)); }

  // The producer as it is from here on. Errors: also kInvalidTransactionTimeout.
  Task<Result<Producer>> init(std::string id, Init request);
  Task<Result<void>> add(std::string id, Add request);
  // Whether each partition is in the open transaction of `who`: kNone when it is, and the record that says so is committed.
  Task<Result<std::vector<ErrorCode>>> verify(std::string id, Producer who, std::vector<TopicPartition> partitions);
  // The producer as it goes on (version 2).
  Task<Result<Producer>> end(std::string id, End request);

  // Null when the id is not known; not to be kept across an await.
  Result<const TxnState*> find(std::string_view id) const;
  // Calls `visit(const std::string& id, const TxnState&)` for each. False when some are not loaded yet.
  template <typename Visit>
  bool for_each(Visit visit) const {
    return runtime_.for_each([&](PartitionIndex, const CoordinatorPartition& txn_partition) {
      static_cast<const TxnPartition&>(txn_partition).for_each(visit);
    });
  }
  bool is_resigned() const { return resigned_; }

 private:
  // transaction.version as finalized: for what no client asked for.
  TxnVersion finalized() const;
  Result<std::shared_ptr<TxnPartition>> partition_for(std::string_view id) const;
  // `decide(const TxnState*, const Now&)` may be asked twice.
  template <typename Decide>
  Task<Result<Producer>> execute(std::string id, Decide decide);
  static Task<void> abort_timed_out(Coordinator* self, std::string id, Producer who);
  static Task<void> watch_timeouts(Coordinator* self);
  static Task<void> watch_retention(Coordinator* self);

  RuntimeServices services_;
  ProducerIds& producer_ids_;
  Options options_;
  metadata::ImageRef image_;  // the newest that we were shown
  bool resigned_ = false;
  runtime::StopSource stop_;
  TimeoutTracker timeouts_;
  runtime::TaskGroup tasks_;
  MarkerQueue markers_;
  CoordinatorRuntime runtime_;
};

}  // namespace weir::coordinator::txn
