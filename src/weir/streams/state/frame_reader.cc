#include "weir/streams/state/frame_reader.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "weir/base/endian.h"
#include "weir/streams/state/epoch_record.h"

namespace weir::streams {

namespace {

// The first position at which a frame may begin that was written when an epoch after `epoch` was durable, or bytes.size(). The
// epoch numbers are cheap to check and rarely match by accident.
size_t find_later_epoch(ByteView bytes, uint64_t epoch) {
  for (size_t at = 0; at + kFrameHeaderBytes < bytes.size(); ++at) {
    if (bytes[at] != std::byte{0}) continue;  // no frame has 2^56 bytes
    const ByteView body = bytes.subspan(at + kFrameHeaderBytes);
    const std::optional<EpochNumbers> numbers = parse_epoch_numbers(body.first(std::min(body.size(), kEpochNumbersBytesMax)));
    if (numbers && numbers->durable > epoch && numbers->durable < numbers->epoch) return at;
  }
  return bytes.size();
}

}  // namespace

Task<Result<ByteView>> FrameReader::peek(uint64_t count) {
  const uint64_t buffered_to = buffered_at_ + buffered_;
  if (position_ + count > buffered_to) {
    WEIR_CO_TRY(const uint64_t size, file_.size());
    const uint64_t wanted_to = std::min(size, position_ + std::max<uint64_t>(count, kReadBytes));
    if (wanted_to > buffered_to) {
      const ByteView kept = ByteView(buffer_.get(), buffered_).subspan(position_ - buffered_at_);
      const size_t wanted = wanted_to - position_;
      std::unique_ptr<std::byte[]> previous;
      if (wanted > capacity_) {
        capacity_ = std::max(wanted, 2 * capacity_);
        previous = std::exchange(buffer_, std::make_unique_for_overwrite<std::byte[]>(capacity_));
      }
      if (!kept.empty()) std::memmove(buffer_.get(), kept.data(), kept.size());
      previous.reset();
      buffered_at_ = position_;
      buffered_ = kept.size();
      // A read from the page cache occupies the thread, so a large frame takes several.
      for (size_t read = kReadBytes; read == kReadBytes && buffered_ < wanted; buffered_ += read) {
        const MutableBytes into(buffer_.get() + buffered_, std::min(wanted - buffered_, kReadBytes));
        WEIR_CO_TRY(read, co_await file_.read_at(position_ + buffered_, into));
      }
    }
  }
  const ByteView available = ByteView(buffer_.get(), buffered_).subspan(position_ - buffered_at_);
  co_return available.first(std::min<uint64_t>(count, available.size()));
}

Task<Result<std::optional<ByteView>>> FrameReader::next() {
  WEIR_CO_TRY(const ByteView head, co_await peek(kFrameHeaderBytes));
  if (head.size() < kFrameHeaderBytes) co_return std::optional<ByteView>();
  const auto size = load_be<uint64_t>(head.data());
  WEIR_CO_TRY(const uint64_t file_size, file_.size());
  if (size > file_size - position_ - kFrameHeaderBytes) co_return std::optional<ByteView>();
  WEIR_CO_TRY(const ByteView frame, co_await peek(kFrameHeaderBytes + size));
  const std::optional<ByteView> body = frame_body(frame);
  if (body) position_ += frame.size();
  co_return body;
}

Task<Result<std::optional<ByteView>>> FrameReader::next_committed() {
  const uint64_t begin = position_;
  WEIR_CO_TRY(std::optional<ByteView> body, co_await next());
  if (!body || !is_part_frame(*body) || begin < committed_until_) co_return body;
  while (body && is_part_frame(*body)) {
    WEIR_CO_TRY(body, co_await next());
  }
  if (body && parse_catalog_epoch(*body)) co_return body;
  if (body) committed_until_ = position_;
  position_ = buffered_at_ = begin;
  buffered_ = 0;
  if (!body) co_return body;
  co_return co_await next();
}

Task<Result<bool>> FrameReader::has_later_durable_epoch(uint64_t epoch) {
  WEIR_CO_TRY(const uint64_t file_size, file_.size());
  while (position_ + kFrameHeaderBytes < file_size) {
    WEIR_CO_TRY(const ByteView some, co_await peek(kReadBytes));
    const size_t at = find_later_epoch(some, epoch);
    position_ += at;
    if (at == some.size()) {
      // A frame may straddle the end of the searched bytes.
      if (position_ < file_size) position_ -= kFrameHeaderBytes + kEpochNumbersBytesMax;
      continue;
    }
    WEIR_CO_TRY(const std::optional<ByteView> body, co_await next());
    if (body) co_return true;
    ++position_;
  }
  co_return false;
}

}  // namespace weir::streams
