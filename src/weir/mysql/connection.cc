// Packets, queries and the binary log.
#include "weir/mysql/connection.h"

#include <fmt/format.h>

#include <algorithm>

#include "weir/base/sql_state.h"
#include "weir/base/terminal_text.h"

namespace weir::mysql {
namespace {

constexpr size_t kPacketHeaderBytes = 4;
constexpr size_t kPacketBytesMax = 0xffffff;                  // a packet of this size is continued by the next
constexpr size_t kPayloadBytesMax = (1u << 30) + (1u << 20);  // the largest max_allowed_packet, and the headers
constexpr size_t kLoginPacketBytesMax = 64u << 10;
constexpr size_t kResultColumnsMax = 8192;
constexpr uint8_t kQuit = 1;
constexpr uint8_t kQuery = 3;
constexpr uint8_t kBinlogDump = 18;
constexpr uint8_t kBinlogDumpGtid = 30;
constexpr uint64_t kMoreResults = 8;
constexpr uint64_t kFirstEventOffset = 4;

// Too many connections, a shutdown, a lost or killed connection, a lock, and a binary log that cannot be sent (1236).
constexpr uint16_t kTransientErrors[] = {1040, 1041, 1053, 1152, 1158, 1159, 1160, 1161, 1203, 1205,
                                         1213, 1226, 1236, 1317, 1412, 1927, 3032, 3169, 4031};
constexpr uint16_t kPrivilegeErrors[] = {1044, 1142, 1143, 1227};

bool is_end_of_rows(ByteView packet) { return packet.size() < 9 && packet[0] == std::byte{0xfe}; }

}  // namespace

std::string quote_identifier(std::string_view name) {
  std::string quoted = "`";
  for (const char c : name) quoted.append(c == '`' ? 2 : 1, c);
  return quoted + "`";
}

Task<Result<void>> Connection::send_packet(Bytes payload) {
  if (payload.size() >= kPacketBytesMax) co_return fail(ErrorCode::kInvalidArgument, "a request to MySQL exceeds 16 MiB");
  Writer out;
  write_le(out, payload.size(), 3);
  out.integer(sequence_++);
  out.bytes(payload);
  co_return co_await link_->send(std::move(out).take());
}

Task<Result<void>> Connection::send_command(uint8_t command, ByteView argument) {
  sequence_ = 0;
  server_error_ = ServerError::kNone;
  Writer out;
  out.integer(command);
  out.bytes(argument);
  return send_packet(std::move(out).take());
}

Result<std::optional<ByteView>> Connection::take_packet() {
  if (!is_joining_ && !joined_.empty()) joined_ = Bytes();
  ByteView payload;
  do {
    Reader in(link_->unread());
    const size_t size = read_le(in, 3);
    const uint64_t sequence = read_le(in, 1);
    if (in.failed()) return std::nullopt;
    if (sequence != sequence_ || joined_.size() + size > (is_logged_in_ ? kPayloadBytesMax : kLoginPacketBytesMax))
      return protocol_violation();
    if (in.remaining() < size) return std::nullopt;
    ++sequence_;
    payload = in.bytes(size);
    link_->consume(kPacketHeaderBytes + size);
    if (is_joining_ || size == kPacketBytesMax) joined_.insert(joined_.end(), payload.begin(), payload.end());
    is_joining_ = size == kPacketBytesMax;
  } while (is_joining_);
  if (!joined_.empty()) payload = joined_;
  if (payload.empty()) return protocol_violation();
  if (payload[0] != std::byte{0xff}) return payload;
  Reader in(payload.subspan(1));
  const auto number = static_cast<uint16_t>(read_le(in, 2));
  if (as_text(in.rest()).starts_with('#')) in.skip(6);  // the SQLSTATE
  server_error_ = static_cast<ServerError>(number);
  std::string message = fmt::format("{} (error {})", escape_controls(as_text(in.rest())), number);
  if (std::ranges::contains(kPrivilegeErrors, number)) return fail(SqlState::kInsufficientPrivilege, std::move(message));
  return fail(std::ranges::contains(kTransientErrors, number) ? ErrorCode::kUnavailable : ErrorCode::kInvalidRequest,
              std::move(message));
}

Task<Result<ByteView>> Connection::read_packet() {
  for (;;) {
    WEIR_CO_TRY(const std::optional<ByteView> packet, take_packet());
    if (packet) co_return *packet;
    WEIR_CO_CHECK(co_await link_->receive());
  }
}

// Returns the server's status flags.
Task<Result<uint64_t>> Connection::read_rows(size_t statement, size_t columns, RowHandler handler) {
  if (columns > kResultColumnsMax) co_return protocol_violation();
  for (size_t i = 0; i <= columns; ++i) WEIR_CO_CHECK(co_await read_packet());  // their definitions, and an end packet
  for (std::vector<Cell> row(columns);;) {
    WEIR_CO_TRY(const std::optional<ByteView> packet, take_packet());
    if (!packet) {
      WEIR_CO_CHECK(co_await link_->receive());
      continue;
    }
    Reader in(*packet);
    if (is_end_of_rows(*packet)) co_return read_le(in, 5) >> 24;
    for (Cell& cell : row) {
      const bool is_null = as_text(in.rest()).starts_with('\xfb');
      const uint64_t size = read_packed(in);
      cell = is_null ? std::nullopt : Cell(read_text(in, size));
    }
    if (in.failed()) co_return protocol_violation();
    handler(statement, row);
  }
}

Task<Result<void>> Connection::execute(std::vector<std::string> statements, RowHandler handler) {
  const std::string text = fmt::format("{}", fmt::join(statements, "; "));
  WEIR_CO_CHECK(co_await send_command(kQuery, as_bytes(text)));
  for (size_t statement = 0; statement < statements.size(); ++statement) {
    WEIR_CO_TRY(const ByteView first, co_await read_packet());
    Reader in(first);
    uint64_t status = 0;
    if (const uint64_t columns = read_packed(in); columns > 0) {
      WEIR_CO_TRY(status, co_await read_rows(statement, columns, handler));
    } else {
      read_packed(in);  // the affected rows
      read_packed(in);  // the last inserted ID
      status = read_le(in, 2);
    }
    if (((status & kMoreResults) != 0) != (statement + 1 < statements.size())) co_return protocol_violation();
  }
  co_return Result<void>();
}

Task<Result<std::vector<Rows>>> Connection::query(std::vector<std::string> statements) {
  std::vector<Rows> results(statements.size());
  const auto keep = [&results](size_t statement, std::span<const Cell> cells) {
    std::vector<std::string>& row = results[statement].rows.emplace_back();
    for (const Cell& cell : cells) row.emplace_back(cell.value_or(""));
  };
  WEIR_CO_CHECK(co_await execute(std::move(statements), keep));
  co_return results;
}

Task<Result<void>> Connection::start_binlog(GtidSet known, uint32_t server_id) {
  const bool is_mariadb = flavor_ == Flavor::kMariadb;
  // With NONE, only the events that follow a format description have checksums.
  std::string settings = "SET @master_binlog_checksum = 'NONE', @master_heartbeat_period = 1000000000";
  if (is_mariadb) settings += fmt::format(", @mariadb_slave_capability = 4, @slave_connect_state = '{}'", known.text());
  WEIR_CO_CHECK(co_await query({settings}));
  Writer out;
  if (is_mariadb) write_le(out, kFirstEventOffset, 4);
  write_le(out, 0, 2);  // flags
  write_le(out, server_id, 4);
  if (!is_mariadb) {
    const Bytes encoded = known.encoded();
    write_le(out, 0, 4);  // no file name
    write_le(out, kFirstEventOffset, 8);
    write_le(out, encoded.size(), 4);
    out.bytes(encoded);
  }
  WEIR_CO_CHECK(co_await send_command(is_mariadb ? kBinlogDump : kBinlogDumpGtid, out.view()));
  while (link_->unread().size() <= kPacketHeaderBytes) WEIR_CO_CHECK(co_await link_->receive());
  if (link_->unread()[kPacketHeaderBytes] == std::byte{0xff}) WEIR_CO_CHECK(co_await read_packet());
  co_return Result<void>();
}

Result<std::optional<ByteView>> Connection::take_event() {
  WEIR_TRY(const std::optional<ByteView> packet, take_packet());
  if (!packet) return std::nullopt;
  if (is_end_of_rows(*packet)) return fail(ErrorCode::kConnectionClosed, address_.at.text() + " is shutting down");
  return packet->subspan(1);
}

Task<void> Connection::terminate() {
  link_->set_timeout(1s);
  (void)co_await send_command(kQuit, {});
  link_->stream().close();
}

}  // namespace weir::mysql
