// The position of a file source, and the names of rotated files. Performs no I/O.
//
// Format: JSON, with one array [inode, offset, head, tail] for each cursor.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/error.h"

namespace weir::connect {

// A place in a file. The checksums recognize the file after it was renamed or copied, and show that it was truncated.
struct FileCursor {
  static constexpr uint64_t kCheckedBytes = 1024;
  uint64_t inode = 0;
  uint64_t offset = 0;  // 0 means that the next file has not been chosen yet
  uint32_t head = 0;    // the CRC-32C of the first kCheckedBytes before `offset`
  uint32_t tail = 0;    // and of the last ones
};

struct FilePosition {
  std::string path;  // as the user wrote it
  FileCursor cursor = {};
  int64_t modified_ns = 0;                // rotated files that are older have been read or reported
  std::vector<FileCursor> finished = {};  // the ends of the most recent rotated files, whose times may be later or equal
  bool is_in_long_line = false;           // the bytes up to the next newline are skipped
  std::string loss = {};                  // describes the last time that lines were or may have been lost
};

std::string text_of(const FilePosition& position);
// Errors: kMalformedFile.
Result<FilePosition> parse_file_position(std::string_view text);

// Whether `name` is that of an uncompressed, rotated version of the file `live`. For app.log these are app.log.1,
// app.log-20260329, app.1.log and app-2026-03-29.log, but not app-2.log, which may be the log of another process.
bool is_rotated_name(std::string_view name, std::string_view live);
// Returns `name` without an extension such as .gz, or all of it if it has none.
std::string_view without_compression_suffix(std::string_view name);

}  // namespace weir::connect
