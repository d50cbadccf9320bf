// The file weir-snapshot, which declares that the directories of a stopped node are a snapshot of another node.
//
// Format: docs/formats/log-directory.md.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "weir/base/error.h"
#include "weir/protocol/weir/recovery_state.h"
#include "weir/runtime/environment.h"
#include "weir/runtime/task.h"

namespace weir::node {

struct SnapshotMarker {
  struct Topic {
    Uuid id = {};
    std::vector<LeaderEpoch> epochs = {};  // by partition: the last leader epoch of the original
  };
  int64_t number = 0;  // the lowest that the recovery can have
  std::vector<Topic> topics = {};
};

// Whether a node of the cluster has recorded the snapshot whose marker has `number`.
bool is_snapshot_recorded(const Recoveries& known, int64_t number);

// `dir` is the first log directory. Errors: kMalformedFile, and those of the disk.
std::string snapshot_marker_path(const std::string& dir);
runtime::Task<Result<std::optional<SnapshotMarker>>> read_snapshot_marker(runtime::Disk& disk, std::string dir);

struct DeclaredNode {
  std::string cluster_id;
  BrokerId id;
  std::vector<BrokerId> other_nodes = {};
};

// Writes the marker, unless the directories have one that is not recorded yet. Errors: kLocked (the node is running), kNotFound
// (they have no cluster's metadata), kMalformedFile, and those of the disk.
runtime::Task<Result<DeclaredNode>> declare_snapshot(runtime::Disk& disk, std::vector<std::string> dirs);

}  // namespace weir::node
