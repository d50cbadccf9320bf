#include "weir/server/outbox.h"

#include "weir/server/decoded_request.h"

namespace weir::server {

Outbox::Place& Outbox::take_place(size_t request_bytes) {
  Place& place = places_.emplace_back();
  place.request_bytes = request_bytes;
  return place;
}

void Outbox::put(Place& place, Result<Answer> answer) {
  WEIR_ASSERT(!place.ready);
  place.ready = true;
  if (answer) {
    place.parts = std::move(answer->parts);
    place.unencoded = std::move(answer->unencoded);
    place.bytes_in_memory = answer->bytes_in_memory;
    place.close_after = answer->close_connection;
    unsent_.take(place.bytes_in_memory);
  } else {
    place.close_after = true;
  }
  executor_.at_turn_end(*this);
}

runtime::Task<Outbox::Sent> Outbox::send_ready(runtime::ShardedStream& stream, MonoTime& last_active) {
  if (!is_front_ready()) {
    (void)co_await output_.wait(executor_);
    if (!is_front_ready()) co_return Sent::kSome;
  }
  WEIR_ASSERT(!sending_ && parts_.empty() && views_.empty());
  sending_ = true;
  size_t bytes = 0;
  bool close_after = false;
  size_t parts = 0;
  while (!close_after && is_front_ready() && parts < kPartsPerWriteMax) {
    const Place& place = leaving_.emplace_back(std::move(places_.front()));
    places_.pop_front();
    parts += place.unencoded != nullptr ? 1 : place.parts.size();
    bytes += place.bytes_in_memory;
    close_after = place.close_after;
  }
  for (size_t from = 0; from < parts; parts = parts_.size()) {
    const Result<size_t> sent = co_await stream.run([this, from](runtime::Stream& socket) { return send_step(socket, from); });
    if (!sent) {
      close_after = true;
      break;
    }
    last_active = executor_.now();
    stream.count(step_bytes_);
    from += *sent;
  }
  unsent_.give_back(bytes);
  leaving_.clear();
  parts_.clear();
  views_.clear();
  sending_ = false;
  co_return close_after || encoding_error_ ? Sent::kClose : Sent::kSome;
}

void Outbox::gather_parts() {
  for (Place& place : leaving_) {
    for (protocol::FramePart& part : place.parts) parts_.push_back(std::move(part));
    if (place.unencoded == nullptr) continue;
    Result<protocol::FrameWriter> frame = std::exchange(place.unencoded, nullptr)->encode_response();
    if (!frame) {
      encoding_error_ = frame.error();
      return;
    }
    for (protocol::FramePart& part : std::move(*frame).take_parts()) parts_.push_back(std::move(part));
  }
}

runtime::Task<Result<size_t>> Outbox::send_step(runtime::Stream& stream, size_t from) {
  if (from == 0) gather_parts();
  size_t next = from;
  for (step_bytes_ = 0; next < parts_.size() && step_bytes_ < kBytesPerWriteMax;) {
    size_t end = next + 1;
    if (parts_[next].file != nullptr) {
      WEIR_CO_CHECK(co_await stream.write_file(*parts_[next].file));
    } else {
      end = gather_views(next);
      const bool file_follows = end < parts_.size() && parts_[end].file != nullptr;
      WEIR_CO_CHECK(co_await stream.write_all(views_, file_follows));
    }
    for (protocol::FramePart& part : std::span(parts_).subspan(next, end - next)) {
      step_bytes_ += part.size();
      part.bytes = {};  // only the control shard may release a file
    }
    next = end;
  }
  co_return next - from;
}

size_t Outbox::gather_views(size_t from) {
  views_.clear();
  size_t bytes = 0;
  size_t next = from;
  for (; next < parts_.size() && parts_[next].file == nullptr && bytes < kBytesPerWriteMax; ++next) {
    views_.push_back(parts_[next].bytes.view());
    bytes += views_.back().size();
  }
  return next;
}

void Outbox::shrink() {
  if (sending_ || !is_empty()) return;
  if (parts_.capacity() > kIdlePartsMax) parts_ = {};
  if (views_.capacity() > kIdlePartsMax) views_ = {};
  leaving_.shrink_to_fit();
  places_.shrink_to_fit();
}

}  // namespace weir::server
