// The handshake: TLS negotiation, authentication and the settings of the session.

#include <fmt/core.h>

#include "weir/auth/digest.h"
#include "weir/base/parse_prefix.h"
#include "weir/base/terminal_text.h"
#include "weir/mysql/connection.h"

namespace weir::mysql {
namespace {

using database::SslMode;

constexpr uint64_t kTlsCapability = 0x800;
// Long passwords, protocol 4.1, secure connection, multiple statements and results, and authentication plugins.
constexpr uint64_t kCapabilities = 0x1 | 0x200 | 0x8000 | 0x10000 | 0x20000 | 0x80000 | 0x200000;
constexpr uint8_t kUtf8Collation = 45;
constexpr size_t kNonceBytes = 20;
constexpr std::string_view kNativePlugin = "mysql_native_password";
constexpr std::string_view kCachingPlugin = "caching_sha2_password";
constexpr std::string_view kFullAuthentication = "\1\4";  // the server has not cached the password

// Overrides the server's defaults that would change values or results.
constexpr std::string_view kSessionSettings =
    "SET SESSION character_set_results = binary, collation_connection = utf8mb4_general_ci, character_set_client = utf8mb4, "
    "time_zone = '+00:00', sql_mode = '', autocommit = 1, sql_big_selects = 1, sql_select_limit = 18446744073709551615, "
    "sql_quote_show_create = 1, wait_timeout = 86400, net_write_timeout = 3600, lock_wait_timeout = 1";

int version_number(std::string_view text) {
  if (text.starts_with("5.5.5-")) text.remove_prefix(6);  // MariaDB 10 adds this for old replicas
  int version = 0;
  for (int i = 0; i < 3; ++i) {
    const auto part = parse_prefix<uint8_t>(text);
    version = version * 100 + part;
    text.remove_prefix(text.find('.') + 1);
  }
  return version;
}

// HASH(password) XOR HASH(nonce and HASH(HASH(password))). The two plugins differ in the order of the last two.
Bytes scramble(auth::Hash hash, std::string_view password, std::string_view nonce) {
  Bytes response = auth::digest(hash, as_bytes(password));
  std::string salted(as_text(auth::digest(hash, response)));
  salted.insert(hash == auth::Hash::kSha1 ? 0 : salted.size(), nonce.substr(0, kNonceBytes));
  const Bytes mask = auth::digest(hash, as_bytes(salted));
  for (size_t i = 0; i < response.size(); ++i) response[i] ^= mask[i];
  return response;
}

void write_cstring(Writer& out, std::string_view text) {
  out.bytes(as_bytes(text));
  out.i8(0);
}

}  // namespace

Task<Result<std::unique_ptr<Connection>>> Connection::open(runtime::Environment* environment, database::Address address,
                                                           runtime::StopToken stop) {
  const Deadline deadline = Deadline::at(environment->executor.now() + address.connect_timeout);
  WEIR_CO_TRY(auto link, co_await database::Link::open(environment, address.at, deadline, std::move(stop)));
  link->set_timeout(address.connect_timeout);
  std::unique_ptr<Connection> connection(new Connection(std::move(address), std::move(link)));
  WEIR_CO_CHECK(co_await connection->log_in());
  connection->is_logged_in_ = true;
  const std::string_view time_limit = connection->flavor_ == Flavor::kMariadb ? "max_statement_time" : "max_execution_time";
  WEIR_CO_CHECK(co_await connection->query({fmt::format("{}, {} = 0", kSessionSettings, time_limit),
                                            "SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED, READ ONLY"}));
  co_return connection;
}

Task<Result<void>> Connection::log_in() {
  WEIR_CO_TRY(const ByteView greeting, co_await read_packet());
  Reader in(greeting);
  const uint64_t protocol = read_le(in, 1);
  const std::string_view version = read_cstring(in);
  flavor_ = version.contains("MariaDB") ? Flavor::kMariadb : Flavor::kMysql;
  version_ = version_number(version);
  in.skip(4);  // the connection's ID
  std::string nonce(read_text(in, 8));
  in.skip(1);
  const bool offers_tls = (read_le(in, 2) & kTlsCapability) != 0;
  in.skip(16);
  nonce += read_text(in, kNonceBytes - 8);
  in.skip(1);
  const std::string_view plugin = read_cstring(in) == kCachingPlugin ? kCachingPlugin : kNativePlugin;
  // Anything after the greeting would not be protected by TLS.
  if (protocol != 10 || in.failed() || !link_->unread().empty()) co_return protocol_violation();
  if (!offers_tls && address_.ssl_mode > SslMode::kPrefer)
    co_return fail(ErrorCode::kUnsupportedFeature, "the server does not support TLS; the password was not sent");
  const bool uses_tls = offers_tls && address_.ssl_mode != SslMode::kDisable;
  Writer out;
  write_le(out, kCapabilities | (uses_tls ? kTlsCapability : 0), 4);
  write_le(out, 1u << 30, 4);  // the largest packet
  write_le(out, kUtf8Collation, 24);
  if (uses_tls) {
    WEIR_CO_CHECK(co_await send_packet(Bytes(out.view().begin(), out.view().end())));
    WEIR_CO_CHECK(co_await link_->begin_tls(&address_));
  }
  WEIR_CO_TRY(const Bytes response, password_response(plugin, nonce));
  write_cstring(out, address_.user);
  write_le(out, response.size(), 1);
  out.bytes(response);
  write_cstring(out, plugin);
  WEIR_CO_CHECK(co_await send_packet(std::move(out).take()));
  co_return co_await authenticate(std::move(nonce));
}

Task<Result<void>> Connection::authenticate(std::string nonce) {
  for (int round = 0; round < 4; ++round) {
    WEIR_CO_TRY(const ByteView packet, co_await read_packet());
    if (packet[0] == std::byte{0}) co_return Result<void>();
    std::string_view plugin = "mysql_clear_password";
    if (packet[0] == std::byte{0xfe}) {  // the account has another plugin
      Reader in(packet.subspan(1));
      plugin = read_cstring(in);
      nonce = as_text(in.rest());
    } else if (as_text(packet) != kFullAuthentication) {
      continue;
    }
    WEIR_CO_TRY(Bytes response, password_response(plugin, nonce));
    WEIR_CO_CHECK(co_await send_packet(std::move(response)));
  }
  co_return protocol_violation();
}

Result<Bytes> Connection::password_response(std::string_view plugin, std::string_view nonce) const {
  const std::string_view password = address_.password.reveal();
  if (plugin == kNativePlugin || plugin == kCachingPlugin)
    return password.empty() ? Bytes()
                            : scramble(plugin == kNativePlugin ? auth::Hash::kSha1 : auth::Hash::kSha256, password, nonce);
  if (plugin != "mysql_clear_password" && plugin != "sha256_password") {
    return fail(ErrorCode::kUnsupportedFeature, fmt::format("the authentication plugin {} is not supported; use {} or {}",
                                                            escape_controls(plugin), kCachingPlugin, kNativePlugin));
  }
  if (!link_->stream().is_encrypted())
    return fail(ErrorCode::kUnsupportedFeature, "the server requires the password itself, which is sent only over TLS");
  Writer out;
  write_cstring(out, password);
  return std::move(out).take();
}

}  // namespace weir::mysql
