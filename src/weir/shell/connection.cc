#include "weir/shell/connection.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/reader.h"
#include "weir/base/writer.h"
#include "weir/runtime/close_timer.h"

namespace weir::shell {
namespace {

constexpr int32_t kProtocolVersion = 3 << 16;
constexpr int32_t kCancelCode = 80877102;
constexpr size_t kMessageBytesMax = 1u << 30;  // PostgreSQL's limit for a row
constexpr size_t kStartupMessageBytesMax = 64u << 10;
constexpr size_t kReadBytes = 64u << 10;
constexpr Duration kCancelTimeout = 5s;

// Reads a null-terminated string.
std::string read_cstring(Reader& reader) {
  const std::string_view rest = as_text(reader.rest());
  const size_t end = rest.find('\0');
  if (end == std::string_view::npos) {
    reader.fail();
    return {};
  }
  reader.skip(end + 1);
  return std::string(rest.substr(0, end));
}

void add_text(Writer& out, std::string_view text) {
  out.bytes(as_bytes(text.substr(0, text.find('\0'))));
  out.i8(0);
}

ServerMessage message_of(ByteView fields) {
  ServerMessage message;
  Reader reader(fields);
  for (char kind = static_cast<char>(reader.i8()); kind != 0; kind = static_cast<char>(reader.i8())) {
    std::string value = read_cstring(reader);
    switch (kind) {
      case 'S': message.severity = message.severity.empty() ? std::move(value) : message.severity; break;
      case 'V': message.severity = std::move(value); break;  // the untranslated severity
      case 'C': message.code = std::move(value); break;
      case 'M': message.text = std::move(value); break;
      case 'D': message.detail = std::move(value); break;
      case 'H': message.hint = std::move(value); break;
      case 'P': message.position = static_cast<size_t>(std::strtoull(value.c_str(), nullptr, 10)); break;
      default: break;
    }
  }
  return message;
}

std::unexpected<Error> protocol_violation() {
  return fail(ErrorCode::kMalformedFrame, "the server's response does not follow the PostgreSQL protocol");
}

}  // namespace

Task<Result<std::unique_ptr<Connection>>> Connection::open(runtime::Environment* environment, ServerAddress address,
                                                           Deadline deadline) {
  WEIR_CO_TRY(std::unique_ptr<runtime::Stream> stream, co_await environment->network.connect(address.at, deadline));
  std::unique_ptr<Connection> connection(new Connection(*environment, std::move(address), std::move(stream)));
  runtime::CloseTimer close_timer(*connection->stream_);
  environment->executor.arm(close_timer, deadline.when);
  const Result<void> started = co_await connection->start_up();
  if (started) co_return connection;
  if (close_timer.has_fired)
    co_return fail(ErrorCode::kDeadlineExceeded, fmt::format("{} did not respond", connection->server().text()));
  if (started.error().code() == ErrorCode::kConnectionClosed)
    co_return fail(ErrorCode::kMalformedFrame,
                   fmt::format("{} closed the connection during startup", connection->server().text()));
  co_return fail(started.error());
}

Task<Result<void>> Connection::start_up() {
  Writer out;
  out.i32(0);
  out.i32(kProtocolVersion);
  add_text(out, "user");
  add_text(out, address_.user);
  add_text(out, "database");
  add_text(out, address_.database);
  add_text(out, "application_name");
  add_text(out, "weir sql");
  add_text(out, "client_encoding");
  add_text(out, "UTF8");
  out.i8(0);
  out.patch(0, static_cast<int32_t>(out.size()));
  WEIR_CO_CHECK(co_await begin_tls());
  WEIR_CO_CHECK(co_await send(std::move(out).take()));
  for (;;) {
    WEIR_CO_TRY(const Message message, co_await read_message());
    Reader reader(message.fields);
    if (message.type == 'Z') {
      is_started_ = true;
      scram_.reset();
      co_return Result<void>();
    }
    if (message.type == 'S') store_parameter(message.fields);
    if (message.type == 'E') {
      const ServerMessage refused = message_of(message.fields);
      co_return fail(ErrorCode::kInvalidRequest, fmt::format("{}: {}", address_.at.text(), format_message(refused, "")));
    }
    if (message.type == 'K') {
      backend_pid_ = reader.i32();
      secret_ = reader.i32();
    }
    if (message.type == 'R') WEIR_CO_CHECK(co_await authenticate(message.fields));
    if (std::string_view("ZSEKRNv").find(message.type) == std::string_view::npos) co_return protocol_violation();
  }
}

Task<Result<void>> Connection::fill(size_t bytes) {
  if (read_ > 0) in_.erase(in_.begin(), in_.begin() + static_cast<ptrdiff_t>(std::exchange(read_, 0)));
  while (in_.size() < bytes) {
    const size_t before = in_.size();
    in_.resize(std::max(bytes, before + kReadBytes));
    const Result<size_t> count = co_await stream_->read_some(MutableBytes(in_).subspan(before));
    in_.resize(before + count.value_or(0));
    if (!count) co_return fail(count.error());
    if (*count == 0) co_return fail(ErrorCode::kConnectionClosed, fmt::format("{} closed the connection", address_.at.text()));
  }
  co_return Result<void>();
}

Task<Result<Connection::Message>> Connection::read_message() {
  constexpr size_t kHead = 5;
  if (in_.size() - read_ < kHead) WEIR_CO_CHECK(co_await fill(kHead));
  Reader reader(ByteView(in_).subspan(read_));
  Message message;
  message.type = static_cast<char>(reader.i8());
  const int32_t length = reader.i32();
  const size_t most = is_started_ ? kMessageBytesMax : kStartupMessageBytesMax;
  if (length < 4 || static_cast<size_t>(length) > most) {
    const bool is_http = as_text(ByteView(in_).subspan(read_)).starts_with("HTTP");
    if (!is_http) co_return protocol_violation();
    co_return fail(ErrorCode::kMalformedFrame,
                   fmt::format("{} is an HTTP listener; SQL uses a separate port", address_.at.text()));
  }
  const size_t size = static_cast<size_t>(length) - 4;
  if (in_.size() - read_ < kHead + size) WEIR_CO_CHECK(co_await fill(kHead + size));
  message.fields = ByteView(in_).subspan(read_ + kHead, size);
  read_ += kHead + size;
  co_return message;
}

Task<Result<void>> Connection::send(Bytes bytes) {
  const ByteView part(bytes);
  co_return co_await stream_->write_all({&part, 1});
}

void Connection::store_parameter(ByteView fields) {
  Reader reader(fields);
  std::string name = read_cstring(reader);
  parameters_.insert_or_assign(std::move(name), read_cstring(reader));
}

std::string Connection::parameter(const std::string& name) const {
  const auto found = parameters_.find(name);
  return found == parameters_.end() ? "" : found->second;
}

Task<Result<void>> Connection::execute(std::string sql, ResultHandler* handler) {
  has_partial_result_ = false;
  is_cancelled_ = false;
  row_.clear();
  Writer out;
  out.i8('Q');
  out.i32(0);
  add_text(out, sql);
  out.patch(1, static_cast<int32_t>(out.size() - 1));
  WEIR_CO_CHECK(co_await send(std::move(out).take()));
  for (;;) {
    if (read_ == in_.size()) handler->on_idle();
    WEIR_CO_TRY(const Message message, co_await read_message());
    if (message.type == 'Z') co_return Result<void>();
    has_partial_result_ = has_partial_result_ || message.type != 'N';
    if (message.type == 'G') {  // COPY FROM STDIN
      Writer refusal;
      refusal.i8('f');
      refusal.i32(0);
      add_text(refusal, "weir sql does not support COPY FROM STDIN");
      refusal.patch(1, static_cast<int32_t>(refusal.size() - 1));
      WEIR_CO_CHECK(co_await send(std::move(refusal).take()));
      continue;
    }
    WEIR_CO_CHECK(dispatch(message, *handler));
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
    case 'N': handler.on_message(message_of(message.fields)); return {};
    case 'S': store_parameter(message.fields); return {};
    // Ignore EmptyQueryResponse, notifications and COPY TO STDOUT data.
    case 'I':
    case 'A':
    case 'H':
    case 'd':
    case 'c': return {};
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

}  // namespace weir::shell
