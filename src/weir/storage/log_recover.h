// Log recovery: rereads the segments from the recovery point on and truncates the log at the first invalid batch.
//
// Shard: runs on the log's shard. CRC checks run on an offload thread.
#pragma once

#include "weir/base/error.h"
#include "weir/base/ids.h"
#include "weir/storage/log_context.h"
#include "weir/storage/log_load.h"

namespace weir::storage {

// Rebuilds the indexes, leader epochs and producer state, and sets the end offset of `context`. Earlier segments were fsynced and
// are trusted unless their offset index is missing or corrupt.
Task<Result<LoadedLog>> recover_log(LogContext& context, LogContents contents, Offset recovery_point);

}  // namespace weir::storage
