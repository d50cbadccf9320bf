// The state of one transactional ID, as stored in its last record in __transaction_state.
//
// Format: docs/formats/transaction-state.md
#pragma once

#include <set>
#include <string_view>

#include "weir/base/assert.h"
#include "weir/storage/topic_partition.h"

namespace weir::coordinator::txn {

using storage::TopicPartition;

// A producer ID and epoch.
struct Producer {
  ProducerId id = kNoProducerId;
  ProducerEpoch epoch = kNoProducerEpoch;
  friend bool operator==(const Producer&, const Producer&) = default;
};

// The values are the same as in Kafka.
enum class Status : int8_t {
  kEmpty = 0,          // no transaction since InitProducerId
  kOngoing = 1,        // a transaction is open
  kPrepareCommit = 2,  // the outcome is decided; markers are being written
  kPrepareAbort = 3,
  kCompleteCommit = 4,  // all markers are written
  kCompleteAbort = 5,
};
std::string_view name_of(Status status);
constexpr bool is_ending(Status status) { return status == Status::kPrepareCommit || status == Status::kPrepareAbort; }

// The transaction protocol, with Kafka's values. In version 2 (KIP-890) every transaction bumps the producer epoch, so that a
// late request cannot affect the next transaction.
enum class TxnVersion : int16_t { kVersion1 = 0, kVersion2 = 2 };

// The highest epoch given to a client. The next epoch is reserved for fencing.
inline constexpr ProducerEpoch kLastEpoch{INT16_MAX - 1};

struct TxnState {
  Producer producer;
  ProducerId previous_id = kNoProducerId;           // the producer ID before the last change
  ProducerId next_id = kNoProducerId;               // the new ID after completion, if the epochs are exhausted
  ProducerEpoch previous_epoch = kNoProducerEpoch;  // accepted in retries; not persisted
  int32_t timeout_ms = 0;
  Status status = Status::kEmpty;
  TxnVersion txn_version = TxnVersion::kVersion1;  // transaction version of the last transition
  std::set<TopicPartition> partitions;             // partitions in the open or ending transaction
  TimestampMs started = kNoTimestamp;              // when the first partition was added
  TimestampMs updated = kNoTimestamp;

  friend bool operator==(const TxnState&, const TxnState&) = default;
};

}  // namespace weir::coordinator::txn
