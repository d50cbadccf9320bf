// Reading and writing messages, and passing results to a handler.
#include "weir/postgres/connection.h"

#include <algorithm>

#include "weir/postgres/wire.h"
#include "weir/runtime/close_timer.h"

namespace weir::postgres {
namespace {

constexpr int32_t kCancelCode = 80877102;
constexpr size_t kMessageHeaderBytes = 5;
constexpr size_t kMessageBytesMax = 1u << 30;  // PostgreSQL's limit for a row
constexpr size_t kStartupMessageBytesMax = 64u << 10;
constexpr Duration kCancelTimeout = 5s;

}  // namespace

Connection::Connection(runtime::Environment& environment, ServerAddress address, std::unique_ptr<database::Link> link)
    : environment_(environment), address_(std::move(address)), link_(std::move(link)) {}

Task<void> Connection::terminate() {
  Writer out;
  end_message(out, begin_message(out, 'X'));
  set_timeout(kCancelTimeout);
  (void)co_await send(std::move(out).take());
  close();
}

Result<std::optional<Connection::Message>> Connection::take_message() {
  const ByteView unread = link_->unread();
  if (unread.size() < kMessageHeaderBytes) return std::nullopt;
  const auto length = load_be<int32_t>(unread.data() + 1);
  if (length < 4 || static_cast<size_t>(length) > (is_started_ ? kMessageBytesMax : kStartupMessageBytesMax)) {
    close();
    if (!as_text(unread).starts_with("HTTP")) return protocol_violation();
    return fail(ErrorCode::kMalformedFrame, address_.at.text() + " is an HTTP listener; SQL uses a separate port");
  }
  const size_t size = static_cast<size_t>(length) + 1;
  if (unread.size() < size) return std::nullopt;
  link_->consume(size);
  return Message{static_cast<char>(unread[0]), unread.subspan(kMessageHeaderBytes, size - kMessageHeaderBytes)};
}

Task<Result<Connection::Message>> Connection::read_message() {
  for (;;) {
    WEIR_CO_TRY(const std::optional<Message> message, take_message());
    if (message) co_return *message;
    WEIR_CO_CHECK(co_await link_->receive());
  }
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
      if (link_->unread().empty()) handler->on_idle();
      WEIR_CO_CHECK(co_await link_->receive());
      continue;
    }
    if (message->type == 'Z') co_return Result<void>();
    has_partial_result_ = has_partial_result_ || message->type != 'N';
    if (message->type == 'G') {  // COPY FROM STDIN
      WEIR_CO_CHECK(co_await send(text_message('f', address_.application_name + " does not support COPY FROM STDIN")));
      continue;
    }
    const Result<void> dispatched = dispatch(*message, *handler);
    if (!dispatched) co_return link_->failure(dispatched.error(), false);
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
