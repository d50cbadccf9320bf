// Reads the frames of one epoch file sequentially.
//
// Owner: recovery. The reader borrows the file.
#pragma once

#include <memory>
#include <optional>

#include "weir/runtime/disk.h"

namespace weir::streams {

class FrameReader {
 public:
  static constexpr size_t kReadBytes = size_t{4} << 20;

  explicit FrameReader(runtime::File& file, uint64_t from = 0) : file_(file), position_(from), buffered_at_(from) {}

  // The next body, valid until the next call. Returns nullopt at the end of the file and at an incomplete or invalid frame.
  runtime::Task<Result<std::optional<ByteView>>> next();
  // Like next(), but skips the parts that do not count. If the valid frames end with parts, it stops before them.
  runtime::Task<Result<std::optional<ByteView>>> next_committed();
  // The position of the next frame. All frames before it were valid.
  uint64_t position() const { return position_; }

  // Searches the rest of the file for a valid frame that was written when an epoch after `epoch` was already durable.
  runtime::Task<Result<bool>> has_later_durable_epoch(uint64_t epoch);

 private:
  // Buffers and returns `count` bytes from position(), or fewer at the end of the file.
  runtime::Task<Result<ByteView>> peek(uint64_t count);

  runtime::File& file_;
  uint64_t position_;
  uint64_t committed_until_ = 0;         // the parts before this position are known to count
  std::unique_ptr<std::byte[]> buffer_;  // not a vector, which would be cleared before each read
  size_t capacity_ = 0;
  size_t buffered_ = 0;
  uint64_t buffered_at_;  // the file position of the start of the buffer
};

}  // namespace weir::streams
