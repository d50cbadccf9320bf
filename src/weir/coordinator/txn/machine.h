// The life of one transactional id, without I/O: state and request in; answer and next state out.
//
//      add                end(commit)                 markers written
// Empty ---> Ongoing ---------> PrepareCommit ------------------> CompleteCommit
//               |                                                       | next add
//               +-- end(abort), time is up, ---> PrepareAbort ---> CompleteAbort ---> Ongoing
//                   another producer comes
//
// A null state is an id that nobody has used. Which rules hold is said by the version of the client's request; for what the
// coordinator begins itself, by the finalized transaction.version.
//
// KIP-98, 360 (a producer goes on after an error), 588, 890 (version 2).
#pragma once

#include <optional>

#include "weir/base/error.h"
#include "weir/coordinator/txn/state.h"

namespace weir::coordinator::txn {

struct Now {
  TimestampMs time = kNoTimestamp;
  ProducerId fresh_id = kNoProducerId;  // one that nobody has, after a decision that needs it
};

struct Decision {
  bool needs_id = false;  // nothing else is decided: ask again with a fresh id
  ErrorCode error = ErrorCode::kNone;
  Producer producer;             // for the answer
  std::optional<TxnState> next;  // to be written; the answer waits until it is committed
};

// A producer comes, or comes back: with `expected` it goes on after an error.
struct Init {
  int32_t timeout_ms = 0;
  std::optional<Producer> expected;
  TxnVersion fencing = TxnVersion::kVersion1;
};
// Errors: kConcurrentTransactions (a transaction of its predecessor ends first: it asks again), kProducerFenced.
Decision init(const TxnState* state, const Init& request, const Now& now);

struct Add {
  Producer who;
  std::set<TopicPartition> partitions;
  TxnVersion txn_version = TxnVersion::kVersion1;
};
// Errors: kInvalidProducerIdMapping, kProducerFenced, kConcurrentTransactions.
Decision add(const TxnState* state, const Add& request, const Now& now);

struct End {
  Producer who;
  bool commit = false;
  TxnVersion txn_version = TxnVersion::kVersion1;
};
// Errors: kInvalidProducerIdMapping, kProducerFenced, kConcurrentTransactions, kInvalidTxnState.
Decision end(const TxnState* state, const End& request, const Now& now);

// Whether `who` may write to a partition: kNone or kTransactionAbortable for a partition that is in the open transaction or not.
ErrorCode verify(const TxnState* state, const Producer& who, const TopicPartition& partition);

// It is open, and ends by itself when it takes too long.
bool has_timeout(const TxnState& state);
// It is open for longer than its producer wanted.
bool is_timed_out(const TxnState& state, TimestampMs time);
// Ends the open transaction, and whoever wrote in it may not go on with its epoch.
Decision fence(const TxnState& state, TxnVersion txn_version, const Now& now);

// What follows when each partition has its marker.
TxnState completed(const TxnState& state, TimestampMs time);
// Nobody has used the id for `retention_ms`.
bool is_expired(const TxnState& state, TimestampMs time, int64_t retention_ms);

}  // namespace weir::coordinator::txn
