// Runs the successive transactions of one transactional ID. A transaction makes records in many partitions and consumer group
// offsets visible atomically to read_committed consumers.
//
//   WEIR_CO_CHECK(co_await transaction.begin(patience));
//   ... send(), send_offsets() ...
//   WEIR_CO_CHECK(co_await transaction.commit(patience));
//
// Owner: the caller. Borrows the cluster, which outlives it. Call close() before destroying it.
//
// Shard: confined to a single shard. Calls to begin(), commit(), abort() and send_offsets() must not overlap.
//
// Invariants:
// - After an error, no part of the open transaction can become visible. state() indicates which call must come next.
// - If the outcome of a commit is unknown, the caller repeats commit() until the coordinator reports it.
// - The first begin() fences the previous producer and ends its open transaction.
//
// The protocol follows the cluster's finalized transaction.version (KIP-890). In version 2, each transaction has its own epoch,
// so a delayed request cannot enter the next one. In version 1, partitions are added explicitly, and the epoch is bumped after an
// abort.
#pragma once

#include <set>

#include "weir/client/coordinator_link.h"
#include "weir/client/produce.h"
#include "weir/client/producer.h"
#include "weir/protocol/end_txn.h"

namespace weir::client {

struct TransactionOptions {
  std::string id;  // transactional.id
  // The coordinator aborts a transaction this long after its first record. Must not exceed transaction.max.timeout.ms.
  Duration timeout = 60s;
  ProducerOptions producer;
};

enum class TransactionState : uint8_t {
  kNone,  // call begin()
  kOpen,
  kFailed,     // call abort()
  kUndecided,  // repeat the commit() or abort() that got no response
  kFatal,      // call close(): the producer is fenced or the ID cannot be used
};

// Returns kFailed or kFatal for an error in an open transaction. `by_coordinator` is false if a partition leader returned it.
TransactionState state_after(ErrorCode code, bool by_coordinator);

class Transaction final : private Enrolment {
 public:
  Transaction(Cluster& cluster, TransactionOptions options);
  ~Transaction() override;

  // Errors: kInvalidTxnState if a transaction is open; kProducerFenced if another producer has since taken the ID;
  // kInvalidTransactionTimeout; kTransactionalIdAuthorizationFailed; kDeadlineExceeded and kCancelled, which can be retried.
  Task<Result<void>> begin(Patience patience);

  // Like Producer::send. A rejected record fails the transaction, because the others must not become visible without it. Returns
  // kCancelled if an earlier record failed.
  Task<Result<Delivery>> send(OutRecord record, Patience patience);
  // Adds `offsets` to the transaction on behalf of `committer` (GroupConsumer::committer). Also fails with kIllegalGeneration,
  // kUnknownMemberId or kFencedInstanceId if the partitions were reassigned.
  Task<Result<void>> send_offsets(Committer committer, CommittedOffsets offsets, Patience patience);

  // Waits until every record is stored. The records are not yet visible to read_committed consumers. Errors: the first failure.
  Task<Result<void>> flush(Patience patience);
  // Flushes, then commits through the coordinator. Errors: any error from flush(); kInvalidTxnState if the transaction timed out;
  // kDeadlineExceeded; kCancelled.
  Task<Result<void>> commit(Patience patience);
  // Errors: kDeadlineExceeded; kCancelled; any error that makes the state kFatal.
  Task<Result<void>> abort(Patience patience);

  TransactionState state() const { return state_; }
  const std::string& id() const { return options_.id; }

  // Closes the producer. An open transaction is aborted later, when it times out or another producer starts with this ID.
  Task<void> close() { return producer_.close(); }

 private:
  Task<Result<void>> enrol(PartitionSet partitions, Patience patience) override;
  Task<Result<void>> init_producer_id(Patience patience);
  Task<Result<void>> end(bool is_commit, Patience patience);
  Result<void> on_end_txn_response(bool is_commit, const protocol::EndTxnResponse& response);
  // Updates the state for `error` and returns the error.
  std::unexpected<Error> on_error(Error error, bool by_coordinator);
  std::unexpected<Error> invalid_state(std::string_view operation) const;

  Cluster& cluster_;
  TransactionOptions options_;
  CoordinatorLink coordinator_;
  std::map<std::string, CoordinatorLink> groups_;  // coordinators, by group
  std::set<std::string> enrolled_groups_;
  std::optional<ProducerIdentity> identity_;
  bool needs_new_epoch_ = false;
  bool is_version_2_ = false;
  bool is_started_ = false;  // true if the coordinator may have started the transaction
  bool is_commit_ = false;   // in kUndecided: whether a commit is pending, rather than an abort
  TransactionState state_ = TransactionState::kNone;
  Producer producer_;
};

}  // namespace weir::client
