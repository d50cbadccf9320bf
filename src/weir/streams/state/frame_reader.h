// Reads the frames of one epoch file front to back.
//
// Owner    recovery; borrows the file.
#pragma once

#include <optional>

#include "weir/runtime/disk.h"

namespace weir::streams {

class FrameReader {
 public:
  static constexpr size_t kReadBytes = size_t{4} << 20;

  explicit FrameReader(runtime::File& file, uint64_t from = 0) : file_(file), position_(from), buffered_at_(from) {}

  // The next body, valid until the next call; none at the end, and where something is that is no whole frame.
  runtime::Task<Result<std::optional<ByteView>>> next();
  // Where the next frame begins: all before it was whole.
  uint64_t position() const { return position_; }

  // Looks for a whole frame of an epoch that was made when epochs after `epoch` were on disk, anywhere behind position().
  runtime::Task<Result<bool>> has_later_durable_epoch(uint64_t epoch);

 private:
  // Makes `count` bytes from position() on available, or as many as there are.
  runtime::Task<Result<ByteView>> peek(uint64_t count);

  runtime::File& file_;
  uint64_t position_;
  Bytes buffer_;
  uint64_t buffered_at_;  // where in the file the buffer begins
};

}  // namespace weir::streams
