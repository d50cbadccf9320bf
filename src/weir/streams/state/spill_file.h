// The temporary files that hold the spilled rows of one dataflow, and the limit of their total size. Private to streams/state.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <memory>
#include <stdexcept>
#include <string>
#include <utility>

#include "weir/base/bytes.h"
#include "weir/base/error.h"
#include "weir/streams/state/spill.h"

namespace weir::streams {

// Thrown by a table that cannot read a spilled row. Operators could not tell an error value from a missing row unless every one
// of their reads checked it.
class SpillFailure final : public std::runtime_error {
 public:
  using std::runtime_error::runtime_error;
};

// Shared by the Spiller and the files, which may outlive it.
struct SpillSpace {
  SpillOptions options;
  bool is_limited = true;
  std::atomic<uint64_t> used_bytes = 0;  // a reader may destroy a file

  uint64_t room() const {
    return is_limited ? options.bytes_max - std::min<uint64_t>(options.bytes_max, used_bytes) : UINT64_MAX;
  }
};

class SpillFile {
 public:
  explicit SpillFile(std::shared_ptr<SpillSpace> space);
  SpillFile(const SpillFile&) = delete;
  SpillFile& operator=(const SpillFile&) = delete;
  ~SpillFile();

  // Errors: kOutputTooLarge at the limit, and those of Disk.
  Result<void> append(ByteView bytes);
  // Throws SpillFailure.
  void read_at(uint64_t position, MutableBytes into) const;
  uint64_t size() const { return size_; }
  const std::shared_ptr<SpillSpace>& space() const { return space_; }
  // Called when the table no longer needs the file. Readers may keep it, so it stops counting against the limit.
  void mark_obsolete();
  bool is_obsolete() const { return is_obsolete_; }

  // For spill_cache.h. A file that is read back gets its fields, and then adopts its content.
  Result<void> link_as(const std::string& path) const;
  Result<void> adopt(const std::string& path);
  void visit_fields(auto& visit) { visit(size_); }

 private:
  std::shared_ptr<SpillSpace> space_;
  std::unique_ptr<runtime::TemporaryFile> file_;  // null until the first append
  uint64_t size_ = 0;
  bool is_obsolete_ = false;
};

}  // namespace weir::streams
