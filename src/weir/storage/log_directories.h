// The log directories of a node (log.dirs), independent of the logs in them.
//
// Owner: LogManager.
//
// Shard: runs on the LogManager's shard.
//
// Invariants:
// - All directories belong to the same cluster and node, and each has its own directory.id.
// - All directories are locked before any is changed, so a failed start does not remove a clean shutdown marker.
// - The index of a directory is its position in log.dirs and never changes.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/assert.h"
#include "weir/runtime/environment.h"
#include "weir/storage/log_manager.h"
#include "weir/storage/managed_directory.h"

namespace weir::storage {

class LogDirectories {
 public:
  LogDirectories(runtime::Environment& environment, const LogManagerOptions& options)
      : environment_(environment), options_(options), cluster_id_(options.cluster_id) {}

  // Checks the identity of each directory, then locks and opens it. Returns the same errors as LogManager::open().
  Task<Result<void>> open(CheckpointSource& source);

  size_t size() const { return directories_.size(); }
  ManagedDirectory& operator[](size_t index) const {
    WEIR_ASSERT(index < directories_.size(), index, directories_.size());
    return *directories_[index];
  }
  const std::vector<std::unique_ptr<ManagedDirectory>>& all() const { return directories_; }
  size_t offline_count() const;
  const std::string& cluster_id() const { return cluster_id_; }

  // Write one checkpoint file, or all of them, in each online directory. Return the last error.
  Task<Result<void>> write_checkpoint(std::string_view file);
  Task<Result<void>> write_checkpoints();

 private:
  Task<Result<void>> check_identity();
  Result<void> tolerate_disk_failure(ManagedDirectory& directory, const Result<void>& result) const;

  runtime::Environment& environment_;
  const LogManagerOptions& options_;
  std::string cluster_id_;
  std::vector<std::unique_ptr<ManagedDirectory>> directories_;
};

}  // namespace weir::storage
