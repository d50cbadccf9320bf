// Connection startup: TLS negotiation and authentication.
#include "weir/auth/md5.h"
#include "weir/auth/scram.h"
#include "weir/base/text.h"
#include "weir/postgres/connection.h"
#include "weir/postgres/wire.h"
#include "weir/runtime/close_timer.h"

namespace weir::postgres {
namespace {

constexpr int32_t kProtocolVersion = 3 << 16;
constexpr int32_t kTlsRequest = 80877103;
// The types of AuthenticationRequest.
constexpr int32_t kAuthenticationOk = 0;
constexpr int32_t kClearPassword = 3;
constexpr int32_t kMd5Password = 5;
constexpr int32_t kSasl = 10;
constexpr int32_t kSaslContinue = 11;
constexpr int32_t kSaslFinal = 12;

// Only the first response names the mechanism.
Bytes sasl_response(std::string_view text, std::string_view mechanism = {}) {
  Writer out;
  const size_t start = begin_message(out, 'p');
  if (!mechanism.empty()) {
    write_cstring(out, mechanism);
    out.i32(static_cast<int32_t>(text.size()));
  }
  out.bytes(as_bytes(text));
  end_message(out, start);
  return std::move(out).take();
}

Bytes md5_password_message(const ServerAddress& address, std::string_view salt) {
  const auth::Secret joined(std::string(address.password.reveal()) + address.user);
  return text_message('p', "md5" + auth::md5_hex(auth::md5_hex(joined.reveal()).append(salt)));
}

Bytes startup_message(const ServerAddress& address) {
  Writer out;
  out.i32(0);
  out.i32(kProtocolVersion);
  for (const std::string_view text :
       std::initializer_list<std::string_view>{"user", address.user, "database", address.database, "application_name",
                                               address.application_name, "client_encoding", "UTF8"}) {
    write_cstring(out, text);
  }
  for (const auto& [name, value] : address.settings) {
    write_cstring(out, name);
    write_cstring(out, value);
  }
  out.i8(0);
  end_message(out, 0);
  return std::move(out).take();
}

bool is_loopback_host(const std::string& host) {
  return host == "localhost" || host == "::1" ||
         (host.starts_with("127.") && host.find_first_not_of("0123456789.") == std::string::npos);
}

Result<void> check_unbound_login(const ServerAddress& address, std::string_view reason) {
  if (address.channel_binding != ChannelBinding::kRequire) return {};
  return fail(ErrorCode::kUnsupportedFeature, "channel binding is required, but the server " + std::string(reason));
}

}  // namespace

Task<Result<std::unique_ptr<Connection>>> Connection::open(runtime::Environment* environment, ServerAddress address,
                                                           Deadline deadline, runtime::StopToken stop) {
  WEIR_CO_TRY(auto link, co_await database::Link::open(environment, address.at, deadline, std::move(stop)));
  std::unique_ptr<Connection> connection(new Connection(*environment, std::move(address), std::move(link)));
  Result<void> started = co_await connection->begin_tls(deadline);
  if (started) {
    runtime::CloseTimer timer(connection->link_->stream());
    environment->executor.arm(timer, deadline.when);
    started = co_await connection->start_up();
    if (started) co_return connection;
    if (timer.has_fired) co_return connection->link_->failure(started.error(), true);
  }
  // The error of a failed TLS handshake has the same code, but names the cause.
  if (started.error().code() == ErrorCode::kConnectionClosed && !connection->is_encrypted())
    co_return fail(ErrorCode::kMalformedFrame, connection->server().text() + " closed the connection during startup");
  co_return fail(started.error());
}

Task<Result<void>> Connection::begin_tls(Deadline deadline) {
  tls::Network* network = address_.tls_network;
  if (network == nullptr && address_.ssl_mode == SslMode::kDisable) co_return Result<void>();
  runtime::CloseTimer timer(link_->stream());
  environment_.executor.arm(timer, deadline.when);
  Writer out;
  out.i32(8);
  out.i32(kTlsRequest);
  WEIR_CO_CHECK(co_await send(std::move(out).take()));
  // Read exactly one byte: anything after it must be protected by TLS.
  std::byte response{};
  const Result<size_t> count = co_await link_->stream().read_some({&response, 1});
  if (count.value_or(0) == 0) co_return link_->failure(Error(ErrorCode::kConnectionClosed), timer.has_fired);
  if (static_cast<char>(response) == 'E')
    co_return fail(ErrorCode::kUnavailable, address_.at.text() + " cannot accept connections at the moment");
  if (static_cast<char>(response) != 'S') {
    if (network != nullptr || address_.ssl_mode != SslMode::kPrefer)
      co_return fail(ErrorCode::kUnsupportedFeature, address_.at.text() + " does not support TLS; the password was not sent");
    if (static_cast<char>(response) != 'N') co_return protocol_violation();
    co_return Result<void>();
  }
  co_return co_await link_->begin_tls(&address_, network);
}

Task<Result<void>> Connection::start_up() {
  WEIR_CO_CHECK(co_await send(startup_message(address_)));
  for (;;) {
    WEIR_CO_TRY(const Message message, co_await read_message());
    Reader reader(message.fields);
    if (message.type == 'E') co_return fail(to_error(parse_server_message(message.fields)).within(address_.at.text()));
    if (message.type == 'Z' && !scram_) {
      if (!is_channel_bound_) WEIR_CO_CHECK(check_unbound_login(address_, "did not authenticate with SCRAM"));
      is_started_ = true;
      co_return Result<void>();
    }
    if (message.type == 'S') store_parameter(message.fields);
    if (message.type == 'K') {
      backend_pid_ = reader.i32();
      secret_ = reader.i32();
    }
    if (message.type == 'R') WEIR_CO_CHECK(co_await authenticate(message.fields));
    if (!std::string_view("SKRNv").contains(message.type)) co_return protocol_violation();
  }
}

Task<Result<void>> Connection::authenticate(ByteView request) {
  Reader reader(request);
  const int32_t kind = reader.i32();
  const std::string_view received = as_text(reader.rest());
  if (kind == kAuthenticationOk) co_return Result<void>();
  const std::string server = address_.at.text();
  if (address_.password.empty()) co_return fail(ErrorCode::kSaslAuthenticationFailed, server + " requires authentication");
  if (kind < kSasl) WEIR_CO_CHECK(check_unbound_login(address_, "requests another authentication method than SCRAM"));
  Bytes response;
  if (kind == kClearPassword && (address_.is_token_login || address_.allows_legacy_passwords)) {
    if (!is_encrypted() && !is_loopback_host(address_.at.host))
      co_return fail(ErrorCode::kUnsupportedFeature, server + " requires a cleartext password, which is sent only over TLS");
    response = text_message('p', address_.password.reveal());
  } else if (kind == kMd5Password && address_.allows_legacy_passwords) {
    response = md5_password_message(address_, received);
  } else if (kind == kSasl && received.contains(ScramLogin::kMechanism)) {
    WEIR_CO_TRY(response, begin_scram(received));
  } else if (kind == kSaslContinue && scram_) {
    WEIR_CO_TRY(response, co_await continue_scram(received));
  } else if (kind == kSaslFinal && scram_) {
    is_channel_bound_ = scram_->is_bound();
    co_return std::exchange(scram_, std::nullopt)->check(received);
  } else {
    co_return fail(ErrorCode::kUnsupportedFeature,
                   server + " requires an authentication method that " + address_.application_name + " does not support");
  }
  co_return co_await send(std::move(response));
}

Result<Bytes> Connection::begin_scram(std::string_view mechanisms) {
  Bytes nonce(auth::kNonceBytes);
  environment_.random.fill(nonce);
  const ScramLogin& login = scram_.emplace(address_, mechanisms, link_->stream().channel_binding(), base64_encode(nonce));
  if (!login.is_bound())
    WEIR_CHECK(check_unbound_login(address_, is_encrypted() ? "does not offer it" : "is connected without TLS"));
  return sasl_response(login.begin(), login.mechanism());
}

Task<Result<Bytes>> Connection::continue_scram(std::string_view challenge) {
  const auto respond = [&] { return scram_->respond(challenge); };
  Result<std::string> last;
  if (address_.offloads_scram)
    last = co_await environment_.offload.run(environment_.executor, respond);
  else
    last = respond();
  if (!last) co_return fail(last.error());
  co_return sasl_response(*last);
}

}  // namespace weir::postgres
