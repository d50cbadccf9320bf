// Loads a log from its directory: removes leftovers, finds the segments and the log end offset, and recovers if necessary.
//
// Shard: runs on the log's shard.
//
// Format: docs/formats/segment.md, docs/formats/indexes.md.
#pragma once

#include <optional>
#include <vector>

#include "weir/base/error.h"
#include "weir/runtime/disk.h"
#include "weir/storage/log_context.h"
#include "weir/storage/log_epochs.h"
#include "weir/storage/log_options.h"
#include "weir/storage/producer_snapshots.h"
#include "weir/storage/producer_state.h"
#include "weir/storage/segment_list.h"

namespace weir::storage {

// The in-memory state that loading builds from the files.
struct LogContents {
  SegmentList& segments;
  LogEpochs& epochs;
  ProducerState& producers;
  ProducerSnapshots& snapshots;
};

struct LoadedLog {
  // Recovery truncated data or rewrote indexes, so the files need an fsync even if the log ends at its recovery point.
  bool files_changed = false;
};

// Fills `contents`, which must be empty, and sets the start and end offsets of `context`. The end can be below the start, which
// comes from a checkpoint. Recovered data is not fsynced. For `listing` and the errors, see Log::open().
Task<Result<LoadedLog>> load_log(LogContext& context, LogContents contents, LogRecovery recovery,
                                 std::optional<std::vector<runtime::DirEntry>> listing);

}  // namespace weir::storage
