// Messages on a stream between the broker and the SQL process. The probes of join/seeds.h use the same frames.
//
// Format: a frame is a big-endian uint32 size followed by that many bytes. A read never consumes bytes beyond the frame.
//
// Errors: kConnectionClosed; kMalformedFrame; kMessageTooLarge, in which case nothing was sent.
#pragma once

#include <memory>
#include <string>

#include "weir/node/sql/codec.h"
#include "weir/runtime/child_process.h"
#include "weir/runtime/executor.h"
#include "weir/runtime/stop.h"

namespace weir::node {

// Larger than the largest statement, because an audit entry contains its statement.
inline constexpr size_t kLinkFrameBytesMax = 128 << 20;

Task<Result<void>> send_frame(runtime::Stream* stream, ByteView payload);
Task<Result<std::string>> receive_frame(runtime::Stream* stream, size_t bytes_max = kLinkFrameBytesMax);
Task<Result<void>> send_owned_frame(runtime::Stream* stream, Bytes payload);

template <typename T>
Task<Result<void>> send_message(runtime::Stream* stream, const T& message) {
  return send_owned_frame(stream, encode_message(message));
}

template <typename T>
Task<Result<T>> receive_message(runtime::Stream* stream) {
  WEIR_CO_TRY(const std::string frame, co_await receive_frame(stream));
  co_return decode_message<T>(as_bytes(frame));
}

// Sends `response`, or an error in its place if it is too large for a frame.
template <typename T>
Task<Result<void>> send_response(runtime::Stream* stream, Result<T> response) {
  const Result<void> sent = co_await send_message(stream, response);
  if (sent || sent.error().code() != ErrorCode::kMessageTooLarge) co_return sent;
  co_return co_await send_message(stream, Result<T>(fail(sent.error())));
}

// Accepts the next stream from the other process, waiting while no file descriptor is available. Returns null when the link is
// closed.
Task<std::unique_ptr<runtime::Stream>> accept_stream(runtime::Executor* executor, runtime::ProcessLink* link);

// Calls target.close() when `stop` is requested, or immediately if it was already requested. `target` must outlive this object.
template <typename Target>
class CloseOnStop final : runtime::StopCallback {
 public:
  CloseOnStop(Target& target, const runtime::StopToken& stop) : target_(target) {
    if (stop.stop_requested()) target_.close();
    attach(stop);
  }

 private:
  void on_stop() override { target_.close(); }
  Target& target_;
};

}  // namespace weir::node
