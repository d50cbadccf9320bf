// Reads the metadata log of a stopped node without changing it.
//
// Format: docs/formats/metadata-log.md.
#pragma once

#include <string>

#include "weir/base/error.h"
#include "weir/metadata/image.h"
#include "weir/raft/control_records.h"
#include "weir/runtime/disk.h"
#include "weir/runtime/task.h"

namespace weir::node {

struct ReplayedMetadata {
  metadata::ImageRef image;  // includes uncommitted records, but not an unfinished metadata transaction
  raft::ControlState control;
  Offset end{0};
  LeaderEpoch epoch{0};                  // of the last record
  TimestampMs timestamp = kNoTimestamp;  // of the last record
};

// `dir` is the log directory that holds the metadata log. Errors: kMalformedFile, kUnsupportedVersion (a record of a newer
// version), kUnsupportedFeature (the same, if metadata.version explains it), kDiskError.
runtime::Task<Result<ReplayedMetadata>> replay_metadata(runtime::Disk& disk, std::string dir);

}  // namespace weir::node
