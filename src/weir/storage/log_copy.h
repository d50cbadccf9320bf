// Fills a copy of a log, batch by batch, while the log is being appended to, truncated, trimmed or compacted.
//
// Owner: the caller of LogManager::begin_move(), which is the only writer of the copy.
//
// Shard: runs on the shard that owns both logs.
//
// Invariants: the copy has the records that the log has at the same offsets, or had there before compaction.
#pragma once

#include "weir/storage/log.h"

namespace weir::storage {

struct CopyStep {
  size_t bytes = 0;           // bytes copied
  bool is_caught_up = false;  // the copy has everything that was written when the step began
};

// Applies the log's truncations to the copy, then appends up to `bytes_max` missing bytes and waits until they are written.
// Errors: kKafkaStorageError, kCorruptMessage; the message names the affected log.
Task<Result<CopyStep>> copy_some(Log& log, Log& copy, size_t bytes_max);

// Returns the offset up to which both logs have the same records.
Offset common_prefix_end(const Log& log, const Log& copy);

}  // namespace weir::storage
