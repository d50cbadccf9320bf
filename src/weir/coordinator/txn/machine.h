// The state machine of one transactional ID: takes a state and a request, and returns a result and the next state. No I/O.
//
//      add                end(commit)                 markers written
// Empty ---> Ongoing ---------> PrepareCommit ------------------> CompleteCommit
//               |                                                       | next add
//               +-- end(abort), timeout, ------> PrepareAbort ---> CompleteAbort ---> Ongoing
//                   init of a new producer
//
// A null state means that the ID is unknown. The transaction version follows from the version of the client's request or, for
// aborts that the coordinator initiates, from the finalized transaction.version.
//
// Implements KIP-98, KIP-360 (epoch bump after an error), KIP-588 and KIP-890 (version 2).
#pragma once

#include <optional>

#include "weir/base/error.h"
#include "weir/coordinator/txn/state.h"

namespace weir::coordinator::txn {

struct Now {
  TimestampMs time = kNoTimestamp;
  ProducerId new_producer_id = kNoProducerId;  // an unused producer ID; set after a decision with `needs_producer_id`
  // Lower IDs may predate a cluster recovery. Partitions may then have seen later epochs of them than the state has.
  ProducerId first_trusted_id{0};
};

struct Decision {
  bool needs_producer_id = false;  // if true, no decision was made; call again with Now::new_producer_id set
  ErrorCode error = ErrorCode::kNone;
  Producer producer;             // the producer ID and epoch to return to the client
  std::optional<TxnState> next;  // the state to write; the response waits until it is committed
};

// An InitProducerId request. `expected` is set if the producer is recovering from an error.
struct Init {
  int32_t timeout_ms = 0;
  std::optional<Producer> expected;
  TxnVersion fencing_version = TxnVersion::kVersion1;
};
// Errors: kConcurrentTransactions (the previous transaction must end first; the client retries), kProducerFenced.
Decision init(const TxnState* state, const Init& request, const Now& now);

struct Add {
  Producer producer;
  std::set<TopicPartition> partitions;
  TxnVersion txn_version = TxnVersion::kVersion1;
};
// Errors: kInvalidProducerIdMapping, kProducerFenced, kConcurrentTransactions.
Decision add(const TxnState* state, const Add& request, const Now& now);

struct End {
  Producer producer;
  bool commit = false;
  TxnVersion txn_version = TxnVersion::kVersion1;
};
// Errors: kInvalidProducerIdMapping, kProducerFenced, kConcurrentTransactions, kInvalidTxnState.
Decision end(const TxnState* state, const End& request, const Now& now);

// Returns kNone if the partition is in the open transaction of `producer`, and kTransactionAbortable if it is not. Other errors
// are as for add().
ErrorCode verify(const TxnState* state, const Producer& producer, const TopicPartition& partition);

// Whether the transaction is open and subject to a timeout.
bool has_timeout(const TxnState& state);
// Whether the transaction has exceeded its timeout.
bool is_timed_out(const TxnState& state, TimestampMs time);
// Aborts the open transaction and bumps the producer epoch.
Decision fence(const TxnState& state, TxnVersion txn_version, const Now& now);

// Returns the state after all markers are written.
TxnState completed(const TxnState& state, TimestampMs time);
// Whether the ID has no transaction and has been unused for `retention_ms`.
bool is_expired(const TxnState& state, TimestampMs time, int64_t retention_ms);

}  // namespace weir::coordinator::txn
