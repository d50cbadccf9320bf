// The transactions of one transactional id, one after another: records of many partitions, and positions of consumer groups,
// which readers with read_committed see all or not at all.
//
//   WEIR_CO_CHECK(co_await transaction.begin(patience));
//   ... send(), send_offsets() ...
//   WEIR_CO_CHECK(co_await transaction.commit(patience));
//
// Owner    the program; borrows the cluster, which outlives it. close() before destroying it.
// Shard    one. One begin, commit, abort or send_offsets at a time.
// Holds    - after an error nothing of the open transaction can become visible: state() says what is left to do
//          - what has an unknown outcome is asked again, never guessed: commit() again until it says which
//          - the first begin() fences whoever had the id, and ends what he left open
// Versions of transactions (KIP-890) as the cluster has finalized them: in 2 each transaction has an epoch of its own, so that
// nothing late can get into the next one; in 1 partitions are put into a transaction beforehand, and an abort is followed by a
// new epoch.
#pragma once

#include <set>

#include "weir/client/coordinator_link.h"
#include "weir/client/produce.h"
#include "weir/client/producer.h"
#include "weir/protocol/end_txn.h"

namespace weir::client {

struct TransactionOptions {
  std::string id;  // transactional.id: one program at a time has it
  Duration timeout =
      60s;  // from the first record of a transaction; then the cluster aborts it. transaction.max.timeout.ms at most
  ProducerOptions producer;
};

enum class TransactionState : uint8_t {
  kNone,  // begin()
  kOpen,
  kFailed,     // abort()
  kUndecided,  // commit() or abort(), whichever was not answered, again
  kLost,       // close(): somebody else has the id, or it may not be used
};

// Where an error of an open transaction leads: to kFailed or kLost. `by_coordinator`: it is its answer, not that of a partition.
TransactionState state_after(ErrorCode code, bool by_coordinator);

class Transaction final : private Enrolment {
 public:
  Transaction(Cluster& cluster, TransactionOptions options);
  ~Transaction() override;

  // Errors: kInvalidTxnState (one is open); kProducerFenced (later: somebody has taken the id); kInvalidTransactionTimeout;
  // kTransactionalIdAuthorizationFailed; kDeadlineExceeded, kCancelled: try again.
  Task<Result<void>> begin(Patience patience);

  // As Producer::send. A record that is not taken fails the transaction, since the rest would be visible without it; kCancelled
  // when another one did.
  Task<Result<Delivery>> send(OutRecord record, Patience patience);
  // Stores positions in the name of `who` (GroupConsumer::committer) when the transaction is committed. Errors: also
  // kIllegalGeneration, kUnknownMemberId, kFencedInstanceId: the partitions have gone to another member.
  Task<Result<void>> send_offsets(Committer committer, CommittedOffsets offsets, Patience patience);

  // Waits until every record is stored, which readers of committed records do not see yet. Errors: why one was not.
  Task<Result<void>> flush(Patience patience);
  // That, then the coordinator's word. Errors: why a record was not stored; kInvalidTxnState
  // (the timeout was faster); kDeadlineExceeded, kCancelled.
  Task<Result<void>> commit(Patience patience);
  // Errors: kDeadlineExceeded, kCancelled; what makes it kLost.
  Task<Result<void>> abort(Patience patience);

  TransactionState state() const { return state_; }
  const std::string& id() const { return options_.id; }

  // An open transaction is left to its timeout, or to the next one who takes the id.
  Task<void> close() { return producer_.close(); }

 private:
  Task<Result<void>> enrol(PartitionSet partitions, Patience patience) override;
  Task<Result<void>> init_producer_id(Patience patience);
  Task<Result<void>> end(bool commits, Patience patience);
  Result<void> ended(bool commits, const protocol::EndTxnResponse& response);
  // Notes what `error` means for the transaction, and returns it.
  std::unexpected<Error> failed(Error error, bool by_coordinator);
  std::unexpected<Error> invalid_state(std::string_view wanted) const;

  Cluster& cluster_;
  TransactionOptions options_;
  CoordinatorLink coordinator_;
  std::map<std::string, CoordinatorLink> groups_;  // their coordinators
  std::set<std::string> enrolled_groups_;
  std::optional<ProducerIdentity> identity_;
  bool needs_new_epoch_ = false;
  bool is_version_2_ = false;
  bool has_work_ = false;  // the cluster may know of the open transaction
  bool commits_ = false;   // what kUndecided is about
  TransactionState state_ = TransactionState::kNone;
  Producer producer_;
};

}  // namespace weir::client
