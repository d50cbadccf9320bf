// Reading and writing messages, and passing results to a handler.
#include "weir/postgres/connection.h"

#include <algorithm>

#include "weir/postgres/wire.h"
#include "weir/runtime/close_timer.h"
#include "weir/tls/certificate_reloader.h"
#include "weir/tls/network.h"

namespace weir::postgres {
namespace {

constexpr int32_t kCancelCode = 80877102;
constexpr size_t kMessageHeaderBytes = 5;
constexpr size_t kMessageBytesMax = 1u << 30;  // PostgreSQL's limit for a row
constexpr size_t kStartupMessageBytesMax = 64u << 10;
constexpr size_t kReadBytes = 64u << 10;
constexpr size_t kIdleBufferBytesMax = 1u << 20;
constexpr size_t kWriteStepBytes = 1u << 20;  // the timeout applies to each step
constexpr Duration kCancelTimeout = 5s;

}  // namespace

Connection::Connection(runtime::Environment& environment, ServerAddress address, std::unique_ptr<runtime::Stream> stream)
    : environment_(environment), address_(std::move(address)), stream_(std::move(stream)) {}

Connection::~Connection() = default;

void Connection::close() { stream_->close(); }

Task<void> Connection::terminate() {
  Writer out;
  end_message(out, begin_message(out, 'X'));
  timeout_ = kCancelTimeout;
  (void)co_await send(std::move(out).take());
  close();
}

void Connection::on_stop() {
  is_stopped_ = true;
  close();
}

std::unexpected<Error> Connection::failure(Error error, bool has_timed_out) {
  close();
  if (is_stopped_) return fail(ErrorCode::kCancelled);
  if (has_timed_out) return fail(ErrorCode::kDeadlineExceeded, address_.at.text() + " did not respond");
  return fail(std::move(error));
}

Result<std::optional<Connection::Message>> Connection::take_message() {
  const ByteView unread = ByteView(in_).subspan(read_, received_ - read_);
  if (unread.size() < kMessageHeaderBytes) return std::nullopt;
  const auto length = load_be<int32_t>(unread.data() + 1);
  if (length < 4 || static_cast<size_t>(length) > (is_started_ ? kMessageBytesMax : kStartupMessageBytesMax)) {
    close();
    if (!as_text(unread).starts_with("HTTP")) return protocol_violation();
    return fail(ErrorCode::kMalformedFrame, address_.at.text() + " is an HTTP listener; SQL uses a separate port");
  }
  const size_t size = static_cast<size_t>(length) + 1;
  if (unread.size() < size) return std::nullopt;
  read_ += size;
  return Message{static_cast<char>(unread[0]), unread.subspan(kMessageHeaderBytes, size - kMessageHeaderBytes)};
}

Task<Result<void>> Connection::receive() {
  if (read_ > 0) std::memmove(in_.data(), in_.data() + read_, received_ - read_);
  received_ -= std::exchange(read_, 0);
  if (in_.size() > kIdleBufferBytesMax && received_ < kReadBytes) in_ = Bytes(in_.data(), in_.data() + received_);
  // The buffer grows with the bytes that arrive, not with the length that a message claims.
  if (in_.size() - received_ < kReadBytes) in_.resize(2 * std::max(received_, kReadBytes));
  runtime::CloseTimer timer(*stream_);
  if (timeout_) environment_.executor.arm(timer, environment_.executor.now() + *timeout_);
  const Result<size_t> count = co_await stream_->read_some(MutableBytes(in_).subspan(received_));
  if (!count) co_return failure(count.error(), timer.has_fired);
  if (*count == 0)
    co_return failure({ErrorCode::kConnectionClosed, address_.at.text() + " closed the connection"}, timer.has_fired);
  received_ += *count;
  co_return Result<void>();
}

Task<Result<Connection::Message>> Connection::read_message() {
  for (;;) {
    WEIR_CO_TRY(const std::optional<Message> message, take_message());
    if (message) co_return *message;
    WEIR_CO_CHECK(co_await receive());
  }
}

Task<Result<void>> Connection::send(Bytes bytes) {
  runtime::CloseTimer timer(*stream_);
  for (ByteView rest(bytes); !rest.empty();) {
    const ByteView part = rest.first(std::min(rest.size(), kWriteStepBytes));
    rest = rest.subspan(part.size());
    if (timeout_) environment_.executor.arm(timer, environment_.executor.now() + *timeout_);
    const Result<void> written = co_await stream_->write_all({&part, 1});
    if (!written) co_return failure(written.error(), timer.has_fired);
  }
  co_return Result<void>();
}

void Connection::store_parameter(ByteView fields) {
  Reader reader(fields);
  std::string name(read_cstring(reader));
  parameters_.insert_or_assign(std::move(name), std::string(read_cstring(reader)));
}

std::string Connection::parameter(const std::string& name) const {
  const auto found = parameters_.find(name);
  return found == parameters_.end() ? "" : found->second;
}

Task<Result<void>> Connection::exchange(Bytes request, ResultHandler* handler) {
  has_partial_result_ = false;
  is_cancelled_ = false;
  row_.clear();
  WEIR_CO_CHECK(co_await send(std::move(request)));
  for (;;) {
    WEIR_CO_TRY(const std::optional<Message> message, take_message());
    if (!message) {
      if (read_ == received_) handler->on_idle();
      WEIR_CO_CHECK(co_await receive());
      continue;
    }
    if (message->type == 'Z') co_return Result<void>();
    has_partial_result_ = has_partial_result_ || message->type != 'N';
    if (message->type == 'G') {  // COPY FROM STDIN
      Writer refusal;
      const size_t start = begin_message(refusal, 'f');
      write_cstring(refusal, address_.application_name + " does not support COPY FROM STDIN");
      end_message(refusal, start);
      WEIR_CO_CHECK(co_await send(std::move(refusal).take()));
      continue;
    }
    const Result<void> dispatched = dispatch(*message, *handler);
    if (!dispatched) co_return failure(dispatched.error(), false);
  }
}

Result<void> Connection::dispatch(const Message& message, ResultHandler& handler) {
  Reader reader(message.fields);
  switch (message.type) {
    case 'T': {
      std::vector<Column> columns(static_cast<size_t>(std::max<int16_t>(reader.i16(), 0)));
      for (Column& column : columns) {
        column.name = read_cstring(reader);
        reader.skip(6);  // table OID and column number
        column.type = reader.i32();
        reader.skip(8);  // type size, type modifier and format code
      }
      if (reader.failed()) return protocol_violation();
      row_.resize(columns.size());
      handler.on_columns(std::move(columns));
      return {};
    }
    case 'D': {
      if (is_cancelled_) return {};
      if (static_cast<size_t>(reader.i16()) != row_.size()) return protocol_violation();
      for (Cell& cell : row_) {
        const int32_t size = reader.i32();
        cell = size < 0 ? std::nullopt : Cell(as_text(reader.bytes(static_cast<size_t>(size))));
      }
      if (reader.failed()) return protocol_violation();
      handler.on_row(row_);
      return {};
    }
    case 'C':
      // Do not report a result set whose rows were discarded.
      if (!is_cancelled_ || row_.empty()) handler.on_command_complete(read_cstring(reader));
      row_.clear();
      return {};
    case 'E':
    case 'N': handler.on_message(parse_server_message(message.fields)); return {};
    case 'S': store_parameter(message.fields); return {};
    // Ignore EmptyQueryResponse, notifications, COPY TO STDOUT data, ParseComplete, BindComplete and NoData.
    case 'I':
    case 'A':
    case 'H':
    case 'd':
    case 'c':
    case '1':
    case '2':
    case 'n': return {};
    default: return protocol_violation();
  }
}

Task<void> Connection::cancel() {
  is_cancelled_ = true;
  const Deadline soon = Deadline::at(environment_.executor.now() + kCancelTimeout);
  const auto stream = co_await environment_.network.connect(address_.at, soon);
  if (!stream) co_return;
  Writer out;
  out.i32(16);
  out.i32(kCancelCode);
  out.i32(backend_pid_);
  out.i32(secret_);
  const Bytes bytes = std::move(out).take();
  const ByteView part(bytes);
  if (!co_await (*stream)->write_all({&part, 1})) co_return;
  // Wait for the server to close the connection; otherwise the request could cancel the next query.
  runtime::CloseTimer close_timer(**stream);
  environment_.executor.arm(close_timer, soon.when);
  std::byte nothing{};
  (void)co_await (*stream)->read_some({&nothing, 1});
}

}  // namespace weir::postgres
