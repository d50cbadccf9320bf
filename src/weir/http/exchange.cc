#include "weir/http/exchange.h"

#include <array>

#include <fmt/format.h>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>

#include "weir/runtime/close_timer.h"
#include "weir/runtime/task_group.h"

namespace weir::http {

namespace beast = boost::beast;

namespace {

constexpr size_t kReadBytes = 64 << 10;
constexpr int kInterimResponsesMax = 8;
// Within this many turns of the event loop, a read reports what has already arrived.
constexpr int kIdleCheckTurns = 3;

std::string head_of(const Request& request, uint64_t body_bytes) {
  std::string head = fmt::format("{} {} HTTP/1.1\r\n", request.method, request.target);
  for (const Field& field : request.fields) head += fmt::format("{}: {}\r\n", field.name, field.value);
  if (body_bytes > 0 || request.method == "POST" || request.method == "PUT")
    head += fmt::format("Content-Length: {}\r\n", body_bytes);
  return head + "\r\n";
}

Response response_of(beast::http::response<beast::http::string_body> message) {
  Response response;
  response.status = static_cast<int>(message.result_int());
  response.content_type = std::string(message[beast::http::field::content_type]);
  for (const auto& field : message) response.fields.push_back({std::string(field.name_string()), std::string(field.value())});
  response.body = std::move(message.body());
  return response;
}

}  // namespace

// The read starts before the write. It detects a stale connection, and a response to a request that the server stopped reading.
runtime::Task<Result<Response>> Exchange::run(bool was_idle) {
  if (!attach(limits_.stop)) co_return fail(ErrorCode::kCancelled);
  runtime::CloseTimer timeout(stream_);
  if (limits_.deadline.when != kFarFuture) executor_.arm(timeout, limits_.deadline.when);
  Result<Response> response;
  runtime::TaskGroup reader(executor_);
  reader.spawn(&receive, this, &response);
  for (int turn = 0; was_idle && turn < kIdleCheckTurns; ++turn) co_await runtime::yield(executor_);
  has_sent_ = !reader.empty() && !has_received_;
  Result<bool> written = false;
  if (has_sent_) written = co_await write_request(timeout);
  has_sent_all_ = written.value_or(false) && !reader.empty();
  if (!has_sent_ || !written) stream_.close();
  (void)co_await reader.join();
  detach();

  const bool is_cancelled = limits_.stop.stop_requested();
  if (!written) co_return fail(written.error());
  if (!has_sent_) response = fail(ErrorCode::kConnectionClosed);
  if (!response && is_cancelled) co_return fail(ErrorCode::kCancelled);
  if (!response && timeout.has_fired) co_return fail(ErrorCode::kDeadlineExceeded, fmt::format("request to {} timed out", peer_));
  is_reusable_ = response && has_sent_all_ && keeps_alive_ && unparsed_.empty() && !is_cancelled && !timeout.has_fired;
  co_return response;
}

runtime::Task<Result<bool>> Exchange::write_request(runtime::Timer& timeout) {
  const uint64_t streamed_bytes = bulk_.request == nullptr ? 0 : bulk_.request->size();
  const std::string head = head_of(request_, request_.body.size() + streamed_bytes);
  const std::array<ByteView, 2> parts{as_bytes(head), as_bytes(request_.body)};
  const MonoTime start = executor_.now();
  Result<void> written = co_await stream_.write_all(parts);
  for (uint64_t left = streamed_bytes; written && left > 0;) {
    timeout.disarm();
    co_await runtime::yield(executor_);
    WEIR_CO_TRY(const SharedBytes piece, co_await bulk_.request->next());
    if (piece.empty() || piece.size() > left) co_return fail(ErrorCode::kInvalidArgument, "the request body changed its size");
    left -= piece.size();
    if (limits_.deadline.when != kFarFuture) executor_.arm(timeout, limits_.deadline.when + (executor_.now() - start));
    const ByteView part = piece.view();
    written = co_await stream_.write_all(std::span(&part, 1));
  }
  co_return written.has_value();
}

Error Exchange::incomplete_response() const {
  return {ErrorCode::kConnectionClosed, fmt::format("{} closed the connection before the response was complete", peer_)};
}

runtime::Task<Result<void>> Exchange::read_partial_content(size_t size) {
  SharedBytes content = SharedBytes::allocate(size);
  size_t filled = unparsed_.copy(reinterpret_cast<char*>(content.mutable_view().data()), size);
  unparsed_.erase(0, filled);
  while (filled < size) {
    WEIR_CO_TRY(const size_t count, co_await stream_.read_some(content.mutable_view().subspan(filled)));
    if (count == 0) co_return fail(incomplete_response());
    filled += count;
  }
  *bulk_.partial_content = std::move(content);
  co_return Result<void>();
}

runtime::Task<void> Exchange::receive(Exchange* self, Result<Response>* response) {
  for (int count = 0; count <= kInterimResponsesMax; ++count) {
    *response = co_await self->read_response();
    if (!*response || (*response)->status >= 200) break;
    *response = fail(ErrorCode::kMalformedFrame, fmt::format("too many interim responses from {}", self->peer_));
  }
  if (!self->has_sent_all_) self->stream_.close();  // ends the write
}

runtime::Task<Result<Response>> Exchange::read_response() {
  beast::http::response_parser<beast::http::string_body> parser;
  const bool has_body = request_.method != "HEAD" && request_.method != "CONNECT";
  parser.eager(bulk_.partial_content == nullptr);
  parser.skip(!has_body);
  parser.body_limit(has_body ? limits_.response_bytes_max : SIZE_MAX);
  for (Bytes buffer(kReadBytes); !parser.is_done();) {
    beast::error_code error;
    if (!unparsed_.empty()) unparsed_.erase(0, parser.put(boost::asio::buffer(unparsed_), error));
    if (error == beast::http::error::body_limit) {
      co_return fail(ErrorCode::kOutputTooLarge,
                     fmt::format("the response from {} exceeds {} bytes", peer_, limits_.response_bytes_max));
    }
    if (error && error != beast::http::error::need_more) {
      co_return fail(ErrorCode::kMalformedFrame, fmt::format("invalid HTTP response from {}: {}", peer_, error.message()));
    }
    if (parser.is_done()) break;
    if (parser.is_header_done() && !parser.eager()) {
      parser.eager(true);
      const uint64_t size = parser.content_length().value_or(UINT64_MAX);
      if (parser.get().result_int() != 206 || size > limits_.response_bytes_max) continue;
      WEIR_CO_CHECK(co_await read_partial_content(size));
      break;
    }
    WEIR_CO_TRY(const size_t count, co_await stream_.read_some(buffer));
    has_received_ = has_received_ || count > 0;
    unparsed_.append(as_text(ByteView(buffer).first(count)));
    if (count > 0) continue;
    if (parser.got_some()) parser.put_eof(error);
    if (!parser.is_done()) co_return fail(incomplete_response());
  }
  keeps_alive_ = parser.keep_alive();
  co_return response_of(parser.release());
}

}  // namespace weir::http
