// Reads the lines of a log file in order, across rotation by renaming or by copying and truncating.
//
// It finishes the file of its position, wherever that file or its copy is now, then reads the newer rotated files by their
// modification times, and then the live file.
//
// Shard: any thread, one call at a time. All calls block.
//
// Errors: those of runtime::LocalFile. The object must not be used afterwards.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/connect/file/file_position.h"
#include "weir/runtime/local_files.h"

namespace weir::connect {

struct FileLines {
  std::string text;         // whole lines, each with its newline
  uint64_t lag_bytes = 0;   // what remains to be read; without an incomplete last line
  uint64_t long_lines = 0;  // skipped
  bool is_missing = false;  // there is no file at the path
};

class FileFollower {
 public:
  static constexpr size_t kLineBytesMax = size_t{16} << 20;
  // A rotated file is finished once it has not changed for this long, because its writer reopens the path only later.
  static constexpr int64_t kQuietNs = 1'000'000'000;

  explicit FileFollower(FilePosition position) : position_(std::move(position)) {}

  // In all calls, `path` is the canonical form of the position's path.
  // Positions a new source: after the rotated files, and at the start or after the last line of the live file.
  Result<void> start(const std::string& path, bool is_at_end);
  // Returns about `bytes_max` bytes, or no text if there is no new line.
  Result<FileLines> read(const std::string& path, size_t bytes_max, int64_t now_ns);

  const FilePosition& position() const { return position_; }

 private:
  struct Candidate {
    std::unique_ptr<runtime::LocalFile> file;  // null if there is none
    runtime::LocalFileInfo info = {};
    std::string name = {};
  };

  static Result<Candidate> open_candidate(const std::string& path);
  // The rotated files, oldest first. With `is_wide`, all files whose names start like that of the live file.
  static Result<std::vector<Candidate>> neighbors(const std::string& path, bool is_wide);
  // The oldest rotated file that has not been read, or else the live file.
  Result<Candidate> next_file(const std::string& path) const;
  // Opens the file of the cursor, or leaves the cursor at 0 if that file has nothing more.
  Result<void> find_current(const std::string& path);
  Result<void> advance(uint64_t bytes);
  void finish_file();

  FilePosition position_;
  std::unique_ptr<runtime::LocalFile> file_;
};

}  // namespace weir::connect
