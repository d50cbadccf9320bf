// Reads the records of the logs that a path names, each log in order, across rotation.
//
// A poll lists the files, matches them to those of the position, and reads. It works on a copy of the position, and starts again
// if a rotation ran meanwhile.
//
// Shard: any thread, one call at a time. All calls block.
//
// Invariants: a file of the position that is not gone has a LogFile after matching, and only such files are read.
//
// Errors: kPermissionDenied if the path is not allowed, kMalformedFile for UTF-16 and UTF-32, and otherwise kUnavailable.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "weir/connect/file/file_listing.h"
#include "weir/connect/file/record_reader.h"

namespace weir::connect {

class FileFollower {
 public:
  static constexpr size_t kOpenFilesMax = 64;
  static constexpr size_t kRotatedFilesKept = 128;  // in the position; older ones are known by their times
  // A rotated file that is still being written delays the next one for at most this long.
  static constexpr int64_t kSupersededNs = 5'000'000'000;

  // `scope` must outlive the follower.
  FileFollower(const FileScope& scope, RecordOptions options, FilePosition position)
      : scope_(scope), options_(std::move(options)), position_(std::move(position)) {}

  // Positions a new source: after the rotated files, and at the start or after the last line of the others.
  Result<void> start(bool is_at_end, int64_t now_ns);
  // Returns about `bytes_max` bytes, or no records if there are no new ones.
  Result<FileRecords> read(size_t bytes_max, int64_t now_ns);

  const FilePosition& position() const { return position_; }

 private:
  struct Poll {
    FilePosition position;
    size_t bytes_max = 0;
    int64_t now_ns = 0;
    FileListing listing = {};
    FileRecords records = {};
    bool has_changes = false;
    bool is_all_readable = true;
  };

  Result<void> match_files(Poll& poll) const;
  Result<void> read_logs(Poll& poll);
  Result<void> read_log(Poll& poll, const std::vector<TrackedFile*>& files) const;
  FileRecords commit(Poll poll);

  const FileScope& scope_;
  RecordOptions options_;
  FilePosition position_;
  bool was_stopped_ = true;
  std::string last_log_;  // it filled the previous batch, so the next one starts after it
};

}  // namespace weir::connect
