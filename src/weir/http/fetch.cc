#include "weir/http/fetch.h"

#include <array>

#include <fmt/format.h>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>

#include "weir/runtime/close_timer.h"

namespace weir::http {

namespace beast = boost::beast;

namespace {

constexpr size_t kReadBytes = 64 << 10;

std::string head_of(const Request& request, const runtime::Endpoint& to) {
  const bool is_file = to.host.starts_with('/');  // a Unix socket
  std::string head = fmt::format("{} {} HTTP/1.1\r\nConnection: close\r\n", request.method, request.target);
  if (request.field("Host") == nullptr) head += fmt::format("Host: {}\r\n", is_file ? "localhost" : to.text());
  for (const Field& field : request.fields) head += fmt::format("{}: {}\r\n", field.name, field.value);
  if (!request.body.empty() || request.method == "POST") head += fmt::format("Content-Length: {}\r\n", request.body.size());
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

runtime::Task<Result<Response>> fetch(runtime::Environment& env, runtime::Endpoint to, Request request, Deadline deadline,
                                      size_t response_bytes_max) {
  WEIR_CO_TRY(const std::unique_ptr<runtime::Stream> stream, co_await env.network.connect(to, deadline));
  co_return co_await fetch_over(env.executor, *stream, std::move(to), std::move(request), deadline, response_bytes_max);
}

runtime::Task<Result<Response>> fetch_over(runtime::Executor& executor, runtime::Stream& stream, runtime::Endpoint to,
                                           Request request, Deadline deadline, size_t response_bytes_max) {
  runtime::CloseTimer timeout(stream);
  if (deadline.when != kFarFuture) executor.arm(timeout, deadline.when);
  const auto because = [&](Error error) {
    return timeout.has_fired ? fail(ErrorCode::kDeadlineExceeded, fmt::format("request to {} timed out", to.text()))
                             : fail(std::move(error));
  };
  const std::string head = head_of(request, to);
  const std::array<ByteView, 2> parts{as_bytes(head), as_bytes(request.body)};
  // A server may respond and close before it has read the whole request, so a write error is ignored.
  (void)co_await stream.write_all(parts);

  beast::http::response_parser<beast::http::string_body> parser;
  parser.eager(true);
  parser.body_limit(response_bytes_max);
  std::string pending;
  Bytes buffer(kReadBytes);
  while (!parser.is_done()) {
    const Result<size_t> count = co_await stream.read_some(buffer);
    if (!count) co_return because(count.error());
    beast::error_code error;
    if (*count == 0) {
      if (parser.got_some()) parser.put_eof(error);
      if (!parser.is_done())
        co_return fail(ErrorCode::kConnectionClosed,
                       fmt::format("{} closed the connection before the response was complete", to.text()));
      break;
    }
    pending.append(as_text(ByteView(buffer).first(*count)));
    pending.erase(0, parser.put(boost::asio::buffer(pending), error));
    if (error == beast::http::error::body_limit) {
      co_return fail(ErrorCode::kOutputTooLarge,
                     fmt::format("the response from {} exceeds {} bytes", to.text(), response_bytes_max));
    }
    if (error && error != beast::http::error::need_more) {
      co_return fail(ErrorCode::kMalformedFrame, fmt::format("invalid HTTP response from {}: {}", to.text(), error.message()));
    }
  }
  co_return response_of(parser.release());
}

}  // namespace weir::http
