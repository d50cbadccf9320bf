// Reads the batches of a .log file, as many at a time as fit in a buffer.
//
// Owner: a CleaningPass, which reuses the buffer for each file. The reader keeps the file open.
#pragma once

#include <memory>

#include "weir/base/bytes.h"
#include "weir/runtime/disk.h"
#include "weir/runtime/task.h"

namespace weir::storage {

class ChunkReader {
 public:
  // `end` is the file size. `buffer` grows if a batch does not fit.
  ChunkReader(std::shared_ptr<runtime::File> file, int64_t end, Bytes& buffer)
      : file_(std::move(file)), end_(end), buffer_(buffer) {}

  // Returns bytes that start with at least one whole batch, or nothing at the end of the file. Errors: kCorruptMessage (a
  // truncated batch), and read errors.
  runtime::Task<Result<ByteView>> read();
  // Consumes the first `bytes` bytes that read() returned, which must be whole batches.
  void consume(size_t bytes);
  // The bytes of the file that have not been consumed.
  int64_t remaining() const { return end_ - position_; }
  // Returns the bytes read since the last call.
  size_t take_bytes_read() { return std::exchange(read_, 0); }

 private:
  std::shared_ptr<runtime::File> file_;
  int64_t end_;
  int64_t position_ = 0;  // the file position of buffer_[begin_]
  Bytes& buffer_;
  size_t begin_ = 0;  // [begin_, filled_) of the buffer has not been consumed
  size_t filled_ = 0;
  size_t read_ = 0;
};

}  // namespace weir::storage
