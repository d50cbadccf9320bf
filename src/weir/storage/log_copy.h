// Filling a copy of a log, batch by batch as they lie in it, while the log goes on: appended to, cut, trimmed, compacted.
//
// Owner    who moves a log into another directory (LogManager::begin_move()); nobody else writes to the copy.
// Shard    that of both logs.
// Holds    - what the copy has is what the log has at the same offsets, or had before it was compacted
#pragma once

#include "weir/storage/log.h"

namespace weir::storage {

struct CopyStep {
  size_t bytes = 0;           // that were copied
  bool is_caught_up = false;  // the copy has all that was written when the step began
};

// Makes the copy agree with the log, and appends up to `bytes_max` bytes of what it lacks; they are written when this returns.
// Errors: kKafkaStorageError, kCorruptMessage, of either log: the sentence names it.
Task<Result<CopyStep>> copy_some(Log& log, Log& copy, size_t bytes_max);

// Up to here both hold the same records.
Offset shared_end(const Log& log, const Log& copy);

}  // namespace weir::storage
