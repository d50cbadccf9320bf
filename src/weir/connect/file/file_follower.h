// Reads the lines of a log file in order, across rotation by renaming or by copying and truncating.
//
// It finishes the file of its position, wherever that file or its copy is now, then reads the newer rotated files by their
// modification times, and then the live file. Where lines may have been skipped, it says so in FilePosition::loss.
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
  std::string text;                 // whole lines, each with its newline
  uint64_t lag_bytes = 0;           // what remains to be read
  uint64_t unterminated_bytes = 0;  // the part of the lag that is a last line without a newline
  std::string warning = {};         // why that line is not read, if it has waited for long
  uint64_t long_lines = 0;          // skipped
  bool is_missing = false;          // there is no file at the path
};

class FileFollower {
 public:
  static constexpr size_t kLineBytesMax = size_t{16} << 20;
  // A rotated file is finished once it has not changed for this long, because its writer reopens the path only later.
  static constexpr int64_t kQuietNs = 1'000'000'000;
  // A last line without a newline causes a warning after this time.
  static constexpr int64_t kUnterminatedNs = 5'000'000'000;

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
    bool is_compressed = false;
  };
  // The last call of check_rotated().
  struct Check {
    runtime::LocalFileInfo info = {};  // of the open file
    int64_t at_ns = 0;
  };

  static Result<Candidate> open_candidate(const std::string& path);
  // The rotated files, also compressed ones, oldest first. With `is_wide`, all files whose names start like that of the live
  // file.
  static Result<std::vector<Candidate>> neighbors(const std::string& path, bool is_wide);
  // The index of the file in FilePosition::finished.
  Result<std::optional<size_t>> find_finished(const Candidate& one) const;
  // The oldest rotated file that has not been read, or else the live file.
  Result<Candidate> next_file(const std::string& path) const;
  // Opens the file of the cursor, or leaves the cursor at 0 if that file has nothing more.
  Result<void> find_current(const std::string& path);
  // Reports the lines of rotated files that will not be read. Returns the other uncompressed files that are unread, oldest first.
  Result<std::vector<Candidate>> check_rotated(const std::string& path, const runtime::LocalFileInfo& info, bool is_live);
  Result<void> check_compressed(const std::vector<Candidate>& rotated, const runtime::LocalFileInfo& info, bool is_live);
  // The live file may have been truncated although it has the bytes of the cursor, such as a header. If the `unread` files
  // show that, moves the cursor to the copy and returns true.
  Result<bool> move_to_copy(std::vector<Candidate>& unread, const runtime::LocalFileInfo& info, int64_t now_ns);
  // Sets the fields of `lines` for the bytes after the last newline of the file.
  void hold_back(std::string_view rest, int64_t modified_ns, int64_t now_ns, FileLines& lines);
  Result<void> advance(uint64_t bytes, int64_t modified_ns);
  // Records a rotated file as finished without reading it.
  Result<void> skip_file(const Candidate& one);
  void finish_file();

  FilePosition position_;
  std::unique_ptr<runtime::LocalFile> file_;
  Check checked_;
  bool has_compressed_copy_ = false;  // of `file_`
  std::optional<int64_t> unterminated_since_ns_;
};

}  // namespace weir::connect
