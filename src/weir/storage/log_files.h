// The directory of one log: file paths, and whether the directory entries are durable.
//
// Owner: LogContext.
//
// Shard: runs on the log's shard.
//
// Invariants: a change to the directory counts as durable only after an fsync that started after the change has finished.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "weir/base/error.h"
#include "weir/base/ids.h"
#include "weir/runtime/disk.h"
#include "weir/runtime/task.h"

namespace weir::storage {

class LogFiles {
 public:
  LogFiles(runtime::Disk& disk, std::string path) : disk_(disk), path_(std::move(path)) {}
  LogFiles(const LogFiles&) = delete;
  LogFiles& operator=(const LogFiles&) = delete;

  runtime::Disk& disk() const { return disk_; }
  // The reference stays valid across set_path(); segments keep it.
  const std::string& path() const { return path_; }
  // The last component of the path.
  std::string_view name() const { return std::string_view(path_).substr(path_.rfind('/') + 1); }
  // Allowed only while the log is held (Log::hold).
  void set_path(std::string path) { path_ = std::move(path); }
  std::string path_of(std::string_view name) const;
  std::string path_of(Offset base, std::string_view suffix) const;

  // Call this after creating, renaming or deleting a file, never before: an fsync in progress must not cover the change.
  void mark_changed() { ++changes_; }
  bool has_unsynced_changes() const { return changes_ != synced_changes_; }
  // Fsyncs the directory if it has changed. Calls may overlap.
  runtime::Task<Result<void>> sync_changes();

 private:
  runtime::Disk& disk_;
  std::string path_;
  uint64_t changes_ = 0;
  uint64_t synced_changes_ = 0;
};

}  // namespace weir::storage
