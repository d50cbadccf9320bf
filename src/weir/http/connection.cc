#include "weir/http/connection.h"

#include "weir/http/content_encoding.h"
#include "weir/http/json_response.h"

namespace weir::http {

namespace {

constexpr size_t kReadStepBytes = 8 << 10;
constexpr size_t kBodyStepBytes = 64 << 10;  // read size for a streamed body
constexpr size_t kDiscardStepBytes = 1 << 10;
constexpr std::string_view kContinue = "HTTP/1.1 100 Continue\r\n\r\n";
// How long the rest of a rejected request is drained. Closing a socket with unread data resets it, which can discard the
// response.
constexpr Duration kDrainTime = 2s;
// A client may half-close right after its request and still read the response, so fast handlers are not cancelled.
constexpr Duration kDisconnectGrace = 1s;
// The upload of a streamed body counts as idle, and can be closed to admit another connection, once the node has waited this
// long for its next kBodyProgressBytes.
constexpr Duration kStalledBodyGrace = 2s;
constexpr size_t kBodyProgressBytes = 1 << 10;

std::string_view reason_phrase(int status) {
  switch (status) {
    case 200: return "OK";
    case 201: return "Created";
    case 204: return "No Content";
    case 304: return "Not Modified";
    case 308: return "Permanent Redirect";
    case 400: return "Bad Request";
    case 401: return "Unauthorized";
    case 403: return "Forbidden";
    case 404: return "Not Found";
    case 405: return "Method Not Allowed";
    case 409: return "Conflict";
    case 413: return "Content Too Large";
    case 415: return "Unsupported Media Type";
    case 422: return "Unprocessable Content";
    case 429: return "Too Many Requests";
    case 431: return "Request Header Fields Too Large";
    case 500: return "Internal Server Error";
    case 503: return "Service Unavailable";
    case 504: return "Gateway Timeout";
    default: return "Status";
  }
}

bool has_body(int status) { return status != 204 && status != 304; }

std::string response_head(const Response& response, bool keep_alive, bool in_chunks) {
  std::string head = fmt::format("HTTP/1.1 {} {}\r\n", response.status, reason_phrase(response.status));
  // nosniff keeps a browser from interpreting user-supplied text as another content type.
  if (has_body(response.status))
    head += fmt::format("Content-Type: {}\r\nX-Content-Type-Options: nosniff\r\n", response.content_type);
  if (in_chunks)
    head += "Transfer-Encoding: chunked\r\n";
  else if (has_body(response.status) && response.source == nullptr)
    head += fmt::format("Content-Length: {}\r\n", response.body.size());
  head += keep_alive ? "Connection: keep-alive\r\n" : "Connection: close\r\n";
  for (const Field& field : response.fields) head.append(field.name).append(": ").append(field.value).append("\r\n");
  return head.append("\r\n");
}

}  // namespace

Connection::Connection(Server& server, std::unique_ptr<runtime::Stream> stream)
    : server_(server),
      executor_(server.environment_.executor),
      stream_(std::move(stream)),
      parser_(Server::kHeaderBytesMax, kBodyBytesMax, &server.handler_) {}

Connection::~Connection() {
  if (is_evicted_) --server_.evicted_;
  clear_idle();
  clear_partial();
}

std::optional<MonoTime> Connection::idle_since() const { return idle_ ? std::optional((*idle_)->first) : std::nullopt; }

void Connection::evict() {
  if (!std::exchange(is_evicted_, true)) ++server_.evicted_;
  disconnected_.request_stop();
  clear_idle();
  clear_partial();
  close();
}

bool Connection::end_authentication() {
  clear_idle();
  return !is_evicted_;
}

void Connection::set_idle(MonoTime since) {
  clear_idle();
  if (!is_evicted_) idle_ = server_.idle_.emplace_hint(server_.idle_.end(), since, this);
}

void Connection::clear_idle() {
  if (idle_) server_.idle_.erase(*idle_);
  idle_.reset();
}

void Connection::add_partial(size_t bytes) {
  if (!partial_) partial_ = server_.partial_.emplace(executor_.now(), this);
  partial_bytes_ += bytes;
  server_.partial_bytes_ += bytes;
  while (server_.partial_bytes_ > Server::kPartialBytesMax) server_.partial_.begin()->second->evict();
}

void Connection::clear_partial() {
  if (partial_) server_.partial_.erase(*partial_);
  partial_.reset();
  server_.partial_bytes_ -= std::exchange(partial_bytes_, 0);
}

Task<void> Connection::serve() {
  co_await serve_requests();
  if (reading_ahead_.empty()) co_return;
  close();
  (void)co_await reading_ahead_.join();
}

Task<Result<size_t>> Connection::read_some(size_t bytes_max) {
  buffer_ = Bytes();
  if (ahead_.empty() && !reading_ahead_.empty()) (void)co_await reading_ahead_.join();
  if (!ahead_.empty()) {
    buffer_.swap(ahead_);
    co_return buffer_.size();
  }
  WEIR_CO_CHECK(co_await stream_->readable());
  buffer_.resize(bytes_max);
  co_return co_await stream_->read_some(buffer_);
}

void Connection::watch_while_handling() {
  if (!std::exchange(is_handling_, true)) reading_ahead_.spawn(&Connection::read_ahead, this, handled_);
}

// A disconnect can only be detected by reading. Any bytes read are the start of the next request.
Task<void> Connection::read_ahead(Connection* self, runtime::StopToken handled) {
  const Result<void> slept = co_await runtime::sleep_until(self->executor_, self->executor_.now() + kDisconnectGrace, handled);
  if (!slept || std::exchange(self->is_reading_ahead_, true)) co_return;  // the read for an earlier request may be pending
  while (self->is_handling_ && self->ahead_.size() < kReadStepBytes && !self->disconnected_.stop_requested()) {
    Bytes bytes(kReadStepBytes - self->ahead_.size());
    const Result<size_t> count = co_await self->stream_->read_some(bytes);
    bytes.resize(count.value_or(0));
    if (bytes.empty()) self->disconnected_.request_stop();
    self->ahead_.insert(self->ahead_.end(), bytes.begin(), bytes.end());
  }
  self->is_reading_ahead_ = false;
}

Task<void> Connection::serve_requests() {
  for (bool continues = true; continues;) {
    const bool received = co_await receive();
    if (!received) co_return;
    Exchange exchange;
    Response response = co_await respond(exchange);
    const bool is_unread =
        exchange.is_rejected || (exchange.in_pieces && (parser_.error_status() != 0 || !parser_.is_complete()));
    if (is_unread) exchange.keeps_alive = false;
    if (response.is_for_anybody || exchange.is_rejected) set_idle(executor_.now());
    continues = co_await send(std::move(response), exchange);
    if (is_unread) co_await drain();
    clear_idle();
    if (continues && exchange.in_pieces) parser_.end_body();
    if (continues) co_await runtime::yield(executor_);  // the next request may be buffered already
  }
}

// Reads until a request is ready or rejected. Returns false if the peer has disconnected.
Task<bool> Connection::receive() {
  executor_.arm(*this, executor_.now() + Server::kIdleTimeout);
  set_idle(executor_.now());
  has_sent_continue_ = false;
  while (parser_.error_status() == 0 && !parser_.is_ready()) {
    const bool received = co_await read_more(kReadStepBytes);
    if (!received) co_return false;
  }
  disarm();
  clear_idle();
  clear_partial();
  body_progress_ = {};
  co_return !is_evicted_;
}

Task<bool> Connection::read_more(size_t bytes_max) {
  if (!has_sent_continue_ && parser_.awaits_continue()) {
    const ByteView part = as_bytes(kContinue);
    const Result<void> sent = co_await stream_->write_all({&part, 1});
    if (!sent) co_return false;
    has_sent_continue_ = true;
  }
  const Result<size_t> count = co_await read_some(bytes_max);
  if (!count || *count == 0) {
    clear_idle();
    co_return false;
  }
  (void)parser_.feed(as_text(ByteView(buffer_).first(*count)));
  buffer_ = Bytes();
  if (parser_.error_status() == 0 && !parser_.is_ready()) add_partial(*count);
  co_return true;
}

Task<Result<std::string>> Connection::next() {
  executor_.arm(*this, executor_.now() + Server::kIdleTimeout);
  while (parser_.error_status() == 0 && !parser_.has_piece() && !parser_.is_complete()) {
    const MonoTime began = executor_.now();
    set_idle(began + (kStalledBodyGrace - body_progress_.waited));
    const bool received = co_await read_more(kBodyStepBytes);
    clear_idle();
    body_progress_.waited += executor_.now() - began;
    if (!received) co_return fail(ErrorCode::kConnectionClosed);
  }
  disarm();
  if (parser_.error_status() != 0) {
    const bool is_too_large = parser_.error_status() == 413;
    co_return fail(is_too_large ? ErrorCode::kMessageTooLarge : ErrorCode::kInvalidRequest, parser_.error_text());
  }
  std::string piece = parser_.take_piece();
  body_progress_.bytes += piece.size();
  if (body_progress_.bytes >= kBodyProgressBytes) body_progress_ = {};
  if (piece.empty()) watch_while_handling();
  co_return piece;
}

Task<Response> Connection::respond(Exchange& exchange) {
  exchange.is_rejected = parser_.error_status() != 0;
  if (exchange.is_rejected) co_return json_error(parser_.error_status(), parser_.error_text());
  exchange.keeps_alive = parser_.keep_alive();
  exchange.takes_chunks = parser_.takes_chunks();
  exchange.in_pieces = parser_.is_in_pieces();
  Request request = parser_.take();
  request.local = stream_->local();
  request.peer = stream_->peer();
  request.is_encrypted = stream_->is_encrypted();
  if (exchange.in_pieces) request.reader = this;
  exchange.sends_body = request.method != "HEAD";
  runtime::StopSource handled;
  handled_ = handled.token();
  request.gone = disconnected_.token();
  request.connection = this;
  if (!exchange.in_pieces) watch_while_handling();
  Response response = co_await handle_decoded(&executor_, &server_.handler_, std::move(request), server_.shards_);
  is_handling_ = false;
  handled.request_stop();
  handled_ = {};
  co_return response;
}

// Returns false if the connection must be closed.
Task<bool> Connection::send(Response response, const Exchange& exchange) {
  const bool streams = response.source != nullptr && exchange.sends_body;
  const bool in_chunks = response.source != nullptr && exchange.takes_chunks;
  const bool keeps_alive = exchange.keeps_alive && !streams && !server_.stopping_ && !server_.is_over_limit();
  const std::string head = response_head(response, keeps_alive, in_chunks);
  const ByteView parts[] = {as_bytes(head), exchange.sends_body ? as_bytes(response.body) : ByteView()};
  const bool sent = co_await write(parts);
  if (sent && streams) co_await send_stream(*response.source, in_chunks);
  co_return sent&& keeps_alive;
}

Task<void> Connection::send_stream(BodySource& source, bool in_chunks) {
  runtime::StopSource gone;
  runtime::TaskGroup watching(executor_);
  watching.spawn(&Connection::watch, this, &gone);
  for (bool continues = true; continues;) {
    const std::string piece = co_await source.next(gone.token());
    if (gone.stop_requested()) break;
    // An empty chunk ends the body.
    const std::string size = in_chunks ? fmt::format("{:x}\r\n", piece.size()) : "";
    const ByteView parts[] = {as_bytes(size), as_bytes(piece), as_bytes(in_chunks ? "\r\n" : "")};
    const bool sent = co_await write(parts);
    continues = sent && !piece.empty();
    co_await runtime::yield(executor_);  // a fast reader must not starve other connections
  }
  close();
  (void)co_await watching.join();
}

// Detects a disconnect while there is nothing to send. Anything that the client sends is discarded.
Task<void> Connection::watch(Connection* self, runtime::StopSource* gone) {
  Result<size_t> count = 1;
  while (count && *count > 0) count = co_await self->read_some(kDiscardStepBytes);
  gone->request_stop();
}

Task<bool> Connection::write(std::span<const ByteView> parts) {
  executor_.arm(*this, executor_.now() + Server::kIdleTimeout);
  const Result<void> sent = co_await stream_->write_all(parts);
  disarm();
  co_return sent.has_value();
}

Task<void> Connection::drain() {
  set_idle(executor_.now());
  executor_.arm(*this, executor_.now() + kDrainTime);
  Result<size_t> count = 1;
  while (count && *count > 0) count = co_await read_some(kReadStepBytes);
}

}  // namespace weir::http
