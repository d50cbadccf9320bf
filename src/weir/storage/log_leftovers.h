// Cleans up the files that an interrupted segment deletion or compaction left in the directory of a log.
//
// Format: docs/formats/segment.md, "Suffixes".
#pragma once

#include <vector>

#include "weir/base/error.h"
#include "weir/runtime/disk.h"
#include "weir/storage/log_context.h"

namespace weir::storage {

// Deletes .deleted and .cleaned files, and completes or rolls back a segment swap. Returns what remains of `files`, the
// listing of the log's directory.
Task<Result<std::vector<runtime::DirEntry>>> clear_leftovers(const LogContext& context, std::vector<runtime::DirEntry> files);

}  // namespace weir::storage
