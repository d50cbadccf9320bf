// The first records of a new cluster. Weir and Kafka 4.3 format them into bootstrap.checkpoint, and Kafka 4.4 into the snapshot
// at offset 0 (KIP-1170). They are never applied from there: the first leader appends them to the log.
#pragma once

#include <string>

#include "weir/raft/snapshot.h"

namespace weir::raft {

// Returns the file that has these records. `dir` is the log directory, and `has_initial_snapshot` tells whether its metadata log
// has a snapshot at offset 0. Errors: those of load_snapshot_file().
runtime::Task<Result<std::string>> find_bootstrap_file(runtime::Disk& disk, std::string dir, bool has_initial_snapshot);

enum class MetadataLogState : uint8_t {
  kAbsent,
  kBootstrapOnly,  // has only a snapshot at offset 0 without voters, so it belongs to no quorum yet
  kInQuorum,
};
runtime::Task<Result<MetadataLogState>> metadata_log_state(runtime::Disk& disk, std::string dir);

}  // namespace weir::raft
