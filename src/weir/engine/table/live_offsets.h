// Stores which records of a keyed table are its rows, so that its next cache skips the others. A missing, damaged or outdated
// file only makes that cache read the whole topic.
//
// Shard: runs on the engine's shard.
#pragma once

#include <string>
#include <vector>

#include "weir/engine/context.h"
#include "weir/streams/plan.h"
#include "weir/streams/source/topic_progress.h"

namespace weir::engine {

struct LiveOffsets {
  struct Partition {
    streams::LogPosition end = {Offset(0)};
    std::vector<int64_t> rows = {};          // ascending, and below `end`
    std::optional<int64_t> deleted_at = {};  // the latest timestamp of a tombstone or a truncation below `end`
  };
  streams::SkippedOffsets superseded() const;

  Uuid topic = {};
  std::vector<Partition> partitions = {};
};

// Depends on how the source reads its records. Empty if a row may depend on more than its last record.
std::string live_offsets_path(const EngineContext& context, const streams::SourceDefinition& source);
// The result has no partitions unless the log of `topic` still continues the stored offsets.
Task<LiveOffsets> read_live_offsets(EngineContext* context, std::string path, std::string topic, runtime::StopToken stop);
Task<Result<void>> write_live_offsets(EngineContext* context, std::string path, const LiveOffsets* live);

}  // namespace weir::engine
