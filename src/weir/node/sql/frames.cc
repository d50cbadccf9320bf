#include "weir/node/sql/frames.h"

#include <array>

#include <fmt/format.h>

#include "weir/runtime/wait_queue.h"

namespace weir::node {
namespace {

constexpr Duration kLinkAcceptPause = 50ms;

Task<Result<void>> read_frame_part(runtime::Stream* stream, MutableBytes into) {
  while (!into.empty()) {
    WEIR_CO_TRY(const size_t count, co_await stream->read_some(into));
    if (count == 0) co_return fail(ErrorCode::kConnectionClosed);
    into = into.subspan(count);
  }
  co_return Result<void>();
}

}  // namespace

Task<Result<void>> send_frame(runtime::Stream* stream, ByteView payload) {
  if (payload.size() > kLinkFrameBytesMax) {
    co_return fail(ErrorCode::kMessageTooLarge,
                   fmt::format("the result has {} bytes, more than the limit of {}: request fewer rows", payload.size(),
                               kLinkFrameBytesMax));
  }
  std::array<std::byte, sizeof(uint32_t)> size{};
  store_be(size.data(), static_cast<uint32_t>(payload.size()));
  const ByteView parts[] = {size, payload};
  co_return co_await stream->write_all(parts);
}

Task<Result<void>> send_owned_frame(runtime::Stream* stream, Bytes payload) { co_return co_await send_frame(stream, payload); }

Task<Result<std::string>> receive_frame(runtime::Stream* stream, size_t bytes_max) {
  std::array<std::byte, sizeof(uint32_t)> head{};
  WEIR_CO_CHECK(co_await read_frame_part(stream, head));
  const auto size = load_be<uint32_t>(head.data());
  if (size > bytes_max) co_return fail(ErrorCode::kMalformedFrame, fmt::format("frame of {} bytes exceeds the size limit", size));
  std::string payload(size, '\0');
  WEIR_CO_CHECK(co_await read_frame_part(stream, std::as_writable_bytes(std::span(payload))));
  co_return payload;
}

Task<std::unique_ptr<runtime::Stream>> accept_stream(runtime::Executor* executor, runtime::ProcessLink* link) {
  for (;;) {
    Result<std::unique_ptr<runtime::Stream>> stream = co_await link->accept();
    if (stream) co_return std::move(*stream);
    if (stream.error().code() != ErrorCode::kUnavailable) co_return nullptr;
    (void)co_await runtime::sleep_until(*executor, executor->now() + kLinkAcceptPause);
  }
}

}  // namespace weir::node
