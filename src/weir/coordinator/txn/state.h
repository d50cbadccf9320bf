// What is known of one transactional id: what its last record in __transaction_state says.
//
// Format   docs/formats/transaction-state.md
#pragma once

#include <set>
#include <string_view>

#include "weir/base/assert.h"
#include "weir/storage/topic_partition.h"

namespace weir::coordinator::txn {

using storage::TopicPartition;

// A producer as its coordinator names it.
struct Producer {
  ProducerId id = kNoProducerId;
  ProducerEpoch epoch = kNoProducerEpoch;
  friend bool operator==(const Producer&, const Producer&) = default;
};

// Kafka's numbers.
enum class Status : int8_t {
  kEmpty = 0,          // no transaction since the producer came
  kOngoing = 1,        // one is open
  kPrepareCommit = 2,  // it is decided; some partitions lack their marker
  kPrepareAbort = 3,
  kCompleteCommit = 4,  // all have it
  kCompleteAbort = 5,
};
std::string_view name_of(Status status);
constexpr bool is_ending(Status status) { return status == Status::kPrepareCommit || status == Status::kPrepareAbort; }

// How transactions end; Kafka's numbers. In version 2 (KIP-890) each end gives the producer a new epoch, so that nothing that
// comes late can count for the next transaction.
enum class TxnVersion : int16_t { kVersion1 = 0, kVersion2 = 2 };

// No client gets a higher epoch: one is left to fence with.
inline constexpr ProducerEpoch kLastEpoch{INT16_MAX - 1};

struct TxnState {
  Producer producer;
  ProducerId previous_id = kNoProducerId;           // before the last change
  ProducerId next_id = kNoProducerId;               // takes over when the transaction has ended: the epochs are used up
  ProducerEpoch previous_epoch = kNoProducerEpoch;  // who has it may ask again; in no record
  int32_t timeout_ms = 0;
  Status status = Status::kEmpty;
  TxnVersion txn_version = TxnVersion::kVersion1;  // of the last change that a client asked for
  std::set<TopicPartition> partitions;             // of the open transaction; while it ends, too
  TimestampMs started = kNoTimestamp;              // with the first partition
  TimestampMs updated = kNoTimestamp;

  friend bool operator==(const TxnState&, const TxnState&) = default;
};

}  // namespace weir::coordinator::txn
