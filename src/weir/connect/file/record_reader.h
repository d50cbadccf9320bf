// Reads the records that follow the cursors of tracked files.
//
// Owner: FileFollower, for one poll. The calls block.
//
// Invariants: a cursor advances by exactly the bytes that were consumed. Copies and skipped files are never read.
//
// Errors: those of LogFile; kMalformedFile for UTF-16 and UTF-32, before anything is changed.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "weir/connect/file/log_file.h"
#include "weir/connect/file/record_splitter.h"

namespace weir::connect {

struct RecordOptions {
  RecordSplitter splitter = {};
  int64_t timeout_ns = 0;  // multiline_timeout
  bool keeps_invalid_utf8 = false;
};

// The result of one poll.
struct FileRecords {
  struct Run {
    std::string log;
    std::string text = {};  // the records without their last line ends, and without gaps
    std::vector<uint32_t> sizes = {};
  };
  std::vector<Run> runs;
  uint64_t read_bytes = 0;
  uint64_t lag_bytes = 0;             // what remains to be read
  uint64_t incomplete_bytes = 0;      // the part of the lag that waits for the end of a record
  uint64_t long_lines = 0;            // skipped
  std::vector<std::string> losses;    // lines were or may have been lost or repeated
  std::vector<std::string> warnings;  // hold until the next poll
};

class RecordReader {
 public:
  static constexpr size_t kRecordBytesMax = size_t{16} << 20;
  // An incomplete last record causes a warning after this time.
  static constexpr int64_t kIncompleteNs = 5'000'000'000;

  RecordReader(const RecordOptions& options, FilePosition& position, FileRecords& out, int64_t now_ns)
      : options_(options), position_(position), out_(out), now_ns_(now_ns) {}

  // Reads about `bytes_max` bytes. With `is_final`, the end of the file ends a record. Returns whether it reached that end.
  Result<bool> read(TrackedFile& file, size_t bytes_max, bool is_final);

 private:
  Result<std::string> read_through_record(const TrackedFile& file, uint64_t available, size_t bytes) const;
  // These return the number of bytes that they consume of `text`, which is at `offset_`.
  size_t skip_unreadable(TrackedFile& file, std::string_view text);
  size_t add_oversized(const TrackedFile& file, std::string_view text);
  size_t add_last(TrackedFile& file, std::string_view text, bool is_final);
  size_t add(const TrackedFile& file, std::string_view text);
  Result<void> check_continuation(TrackedFile& file, std::string_view text);
  void hold_back(TrackedFile& file, std::string_view text);

  const RecordOptions& options_;
  FilePosition& position_;
  FileRecords& out_;
  const int64_t now_ns_;
  uint64_t offset_ = 0;
};

}  // namespace weir::connect
