#include "weir/mirror/fetch/staged_log.h"

#include <algorithm>

namespace weir::mirror {

runtime::Task<Result<void>> StagedLog::append(std::span<const record::BatchView> batches) {
  constexpr uint64_t kFreeBytesKeptMax = uint64_t{1} << 30;
  if (batches.empty()) co_return Result<void>();
  if (size_ > 0 && batches.front().base_offset() < end_)
    co_return fail(ErrorCode::kOffsetOutOfRange, "the new copy ends inside a batch");
  const ByteView bytes(batches.front().bytes().data(), batches.back().bytes().data() + batches.back().size_bytes());
  WEIR_CO_TRY(const runtime::DiskSpace space, co_await disk_.space(directory_));
  if (space.usable_bytes < bytes.size() + std::min(space.total_bytes / 4, kFreeBytesKeptMax)) co_return fail(ErrorCode::kNoSpace);
  if (file_ == nullptr) {
    const std::string path = directory_ + "/mirror.tmp";
    WEIR_CO_CHECK(co_await disk_.remove(path));
    WEIR_CO_TRY(file_, co_await disk_.open(path, runtime::OpenMode::kCreateNew));
    WEIR_CO_CHECK(co_await disk_.remove(path));
  }
  WEIR_CO_CHECK(co_await file_->write_at(size_, std::span(&bytes, 1)));
  start_ = std::min(start_, batches.front().base_offset());
  end_ = batches.back().next_offset();
  chunks_.push_back({size_, bytes.size(), end_});
  size_ += bytes.size();
  co_return Result<void>();
}

runtime::Task<Result<SharedBytes>> StagedLog::read_front() {
  const SharedBytes bytes = SharedBytes::allocate(chunks_.front().bytes);
  WEIR_CO_TRY(const size_t count, co_await file_->read_at(chunks_.front().position, bytes.mutable_view()));
  if (count < bytes.size()) co_return fail(ErrorCode::kDiskError, "the file with the new copy is too short");
  co_return bytes;
}

void StagedLog::pop_front() {
  WEIR_ASSERT(!is_empty());
  start_ = chunks_.front().end;
  chunks_.pop_front();
}

}  // namespace weir::mirror
