#include "weir/pgwire/connection.h"

#include <algorithm>

#include <fmt/format.h>

namespace weir::pgwire {
namespace {

constexpr size_t kReadBytes = 16u << 10;
// Each write wakes the broker, which relays it: large writes keep that cost low.
constexpr size_t kSendBytes = 384u << 10;
constexpr size_t kReadBytesPerTurn = 64u << 10;  // with more unread input, other sessions run between two reads
constexpr size_t kReadAheadMax = 1u << 20;
constexpr Duration kReadAheadPause = 200ms;  // between reads of input that the session does not need yet
constexpr int kPausesPerProbe = 5;
constexpr size_t kCopyStepBytes = 256u << 10;
// Room for a large message is reserved once this share of it has arrived, because growing the buffer later takes long.
constexpr size_t kReserveShare = 16;
constexpr size_t kShrinkShare = 8;  // a large buffer is freed when less than this share of it is unread
constexpr size_t kInputCopies = 2;  // in the buffer, and in the message

}  // namespace

Connection::Connection(runtime::Executor& executor, std::unique_ptr<runtime::Stream> stream, Bytes unread)
    : executor_(executor), stream_(std::move(stream)), chunk_(kReadBytes), in_(std::move(unread)) {}

void Connection::close() {
  closing_.request_stop();
  stream_->close();
}

Task<Result<bool>> Connection::receive() {
  WEIR_CO_TRY(const size_t count, co_await stream_->read_some(chunk_));
  if (read_offset_ >= unread().size()) {  // moves each byte at most once on average
    in_.erase(in_.begin(), in_.begin() + static_cast<ptrdiff_t>(std::exchange(read_offset_, 0)));
  }
  if (bytes_needed_ > kReadAheadMax && unread().size() > bytes_needed_ / kReserveShare)
    in_.reserve(read_offset_ + bytes_needed_ + 2 * kReadBytes);
  const size_t skipped = std::min(count, bytes_to_skip_);
  bytes_to_skip_ -= skipped;
  in_.insert(in_.end(), chunk_.begin() + static_cast<ptrdiff_t>(skipped), chunk_.begin() + static_cast<ptrdiff_t>(count));
  co_return count > 0;
}

bool Connection::reserve_read_ahead() {
  return unread().size() < kReadAheadMax && read_ahead_memory_.resize(unless_small(kInputCopies * unread().size()));
}

void Connection::consume(size_t bytes) {
  const size_t received = std::min(bytes, unread().size());
  read_offset_ += received;
  bytes_to_skip_ = bytes - received;
  if (in_.capacity() > 2 * kUnreservedBytesMax && unread().size() < in_.capacity() / kShrinkShare) {
    in_ = Bytes(unread().begin(), unread().end());
    read_offset_ = 0;
    (void)reserve_read_ahead();
  }
  consumed_.notify_all();
}

Task<Result<void>> Connection::probe() {
  if (is_writing_) co_return Result<void>();  // that write fails as well
  MessageWriter writer;
  writer.parameter_status("server_encoding", "UTF8");
  const Bytes bytes = writer.take();
  const ByteView part(bytes);
  is_writing_ = true;
  const Result<void> sent = co_await stream_->write_all({&part, 1});
  is_writing_ = false;
  probed_.notify_all();
  co_return sent;
}

Task<bool> Connection::read_ahead() {
  Result<bool> received = true;
  int pauses = 0;
  while (received.value_or(false) && !closing_.stop_requested()) {
    const bool is_full = unread().size() >= bytes_needed_ && !reserve_read_ahead();
    if (is_full || unread().size() > std::max(bytes_needed_, kReadBytesPerTurn)) {
      const Result<void> woken =
          co_await consumed_.wait(executor_, Deadline::at(executor_.now() + kReadAheadPause), closing_.token());
      if (woken) continue;
      pauses = (pauses + 1) % kPausesPerProbe;
      if (pauses == 0) {
        const Result<void> probed = co_await probe();
        if (!probed) received = fail(probed.error());
        continue;
      }
      if (is_full) continue;
    }
    received = co_await receive();
    if (unread().size() >= bytes_needed_) received_.notify_all();
    if (unread().size() > kReadBytesPerTurn) co_await runtime::yield(executor_);
  }
  is_at_eof_ = true;
  received_.notify_all();
  co_return received.has_value() && !closing_.stop_requested();
}

Task<Result<void>> Connection::fill(size_t bytes, Deadline deadline, runtime::StopToken stop) {
  bytes_needed_ = bytes;
  consumed_.notify_all();
  while (unread().size() < bytes) {
    if (is_at_eof_) co_return fail(ErrorCode::kConnectionClosed);
    if (is_watched_) {
      WEIR_CO_CHECK(co_await received_.wait(executor_, deadline, stop));
      continue;
    }
    WEIR_CO_TRY(const bool is_open, co_await receive());
    if (!is_open) co_return fail(ErrorCode::kConnectionClosed);
  }
  bytes_needed_ = 0;
  co_return Result<void>();
}

Task<Result<Message>> Connection::read(bool has_type, size_t bytes_max, Deadline deadline, runtime::StopToken stop) {
  if (closing_.stop_requested()) co_return fail(ErrorCode::kConnectionClosed);
  const size_t head = has_type ? 5 : 4;
  if (unread().size() < head) WEIR_CO_CHECK(co_await fill(head, deadline, stop));
  Message message;
  Reader reader(unread());
  if (has_type) message.type = static_cast<char>(reader.i8());
  const int32_t length = reader.i32();
  if (length < 4 || static_cast<size_t>(length) > bytes_max)
    co_return fail(ErrorCode::kMalformedFrame,
                   fmt::format("invalid message length {}: the limit is {} bytes", length, bytes_max));
  const size_t size = static_cast<size_t>(length) - 4;
  message.memory = new_reservation();
  message.admitted = reserve_session_memory(message.memory, kInputCopies * unless_small(size));
  if (!message.admitted) {
    consume(head + size);
    co_return message;
  }
  if (unread().size() < head + size) WEIR_CO_CHECK(co_await fill(head + size, Deadline::never(), stop));
  message.fields.reserve(size);
  for (size_t copied = 0; copied < size; copied += kCopyStepBytes) {
    if (copied > 0) co_await runtime::yield(executor_);
    const ByteView part = unread().subspan(head + copied, std::min(kCopyStepBytes, size - copied));
    message.fields.insert(message.fields.end(), part.begin(), part.end());
  }
  consume(head + size);
  co_return message;
}

bool Connection::has_full_buffer() const { return out_.size() >= kSendBytes; }

Task<Result<void>> Connection::send(bool is_last) {
  if (out_.size() == 0 || (!is_last && !has_full_buffer())) co_return Result<void>();
  const Bytes bytes = out_.take();
  const ByteView part(bytes);
  while (is_writing_) (void)co_await probed_.wait(executor_, Deadline::never(), {});
  is_writing_ = true;
  const Result<void> sent = co_await stream_->write_all({&part, 1});
  is_writing_ = false;
  has_send_failed_ = !sent;
  if (!is_last) co_await runtime::yield(executor_);  // lets the other sessions of this shard run
  co_return sent;
}

}  // namespace weir::pgwire
