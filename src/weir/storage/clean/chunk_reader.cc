#include "weir/storage/clean/chunk_reader.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/record/batch.h"
#include "weir/storage/segment_scan.h"

namespace weir::storage {

runtime::Task<Result<ByteView>> ChunkReader::read() {
  std::copy(buffer_.begin() + static_cast<ptrdiff_t>(begin_), buffer_.begin() + static_cast<ptrdiff_t>(filled_), buffer_.begin());
  filled_ -= std::exchange(begin_, 0);
  for (;;) {
    const auto wanted = static_cast<size_t>(std::min<int64_t>(remaining(), static_cast<int64_t>(buffer_.size())));
    if (wanted > filled_) {
      const MutableBytes into = MutableBytes(buffer_).subspan(filled_, wanted - filled_);
      WEIR_CO_CHECK(co_await read_fully(*file_, static_cast<uint64_t>(position_) + filled_, into));
      read_ += into.size();
      filled_ = wanted;
    }
    if (filled_ == 0) co_return ByteView();
    WEIR_CO_TRY(const std::optional<size_t> first, record::peek_size(ByteView(buffer_).first(filled_)));
    if (first && *first <= filled_) co_return ByteView(buffer_).first(filled_);
    const size_t needed = first.value_or(record::kPrefixBytes);
    if (static_cast<int64_t>(needed) > remaining()) {
      co_return fail(ErrorCode::kCorruptMessage, fmt::format("{}: truncated batch at byte {}", file_->path(), position_));
    }
    buffer_.resize(std::max(needed, buffer_.size()));
  }
}

void ChunkReader::consume(size_t bytes) {
  WEIR_ASSERT(bytes <= filled_ - begin_, bytes, filled_, begin_);
  begin_ += bytes;
  position_ += static_cast<int64_t>(bytes);
}

}  // namespace weir::storage
