// Guards the first batch of a transaction in a log. The transaction coordinator must know about the partition before that batch
// is appended, or the transaction would never be ended there.
//
// The caller gets a guard from Log::guard_transaction(), verifies the transaction with the coordinator, and passes the guard to
// the append. The guard is valid until the producer writes a transactional batch to this log or receives a marker, so a late
// response about a transaction that has ended cannot authorize an append.
#pragma once

#include <cstdint>

#include "weir/base/ids.h"

namespace weir::storage {

enum class TransactionGuard : uint64_t {
  kNone = 0,                // the transaction must already be open in this log
  kUnchecked = UINT64_MAX,  // no check; the caller is responsible
};

struct TransactionOpening {
  ProducerId producer_id;
  ProducerEpoch producer_epoch;
  int32_t base_sequence = -1;   // -1 for batches without sequence numbers (offset commits)
  bool begins_at_zero = false;  // transaction version 2, where each transaction has its own epoch
};

}  // namespace weir::storage
