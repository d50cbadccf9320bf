// Encodes and decodes the records of __transaction_state.
//
// Format: docs/formats/transaction-state.md
#pragma once

#include <optional>
#include <string>

#include "weir/base/bytes.h"
#include "weir/base/error.h"
#include "weir/codec/compression.h"
#include "weir/coordinator/txn/state.h"
#include "weir/record/record.h"

namespace weir::coordinator::txn {

// A decoded record.
struct TxnRecord {
  std::string id;
  std::optional<TxnState> state;  // empty for a tombstone
};

// Returns nullopt for an unknown record type or version, which the caller skips. Errors: kCorruptMessage.
Result<std::optional<TxnRecord>> read_record(const record::Record& record);

// Returns a batch with one record. `level` is the finalized transaction.version; from level 1 on the value has version 1, which
// brokers at level 0 cannot read. Propagates errors from protocol::encode().
Result<SharedBytes> write_record(const TxnRecord& record, int16_t level, TimestampMs time, codec::Codecs& codecs);

}  // namespace weir::coordinator::txn
