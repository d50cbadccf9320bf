// Connection startup: TLS negotiation and authentication.
#include <fmt/format.h>

#include "weir/auth/digest.h"
#include "weir/base/reader.h"
#include "weir/base/text.h"
#include "weir/base/writer.h"
#include "weir/shell/connection.h"
#include "weir/tls/network.h"

namespace weir::shell {
namespace {

constexpr int32_t kTlsRequest = 80877103;
// The types of AuthenticationRequest.
constexpr int32_t kAuthenticationOk = 0;
constexpr int32_t kClearPassword = 3;
constexpr int32_t kSasl = 10;
constexpr int32_t kSaslContinue = 11;
constexpr int32_t kSaslFinal = 12;
constexpr auth::Hash kHash = auth::Hash::kSha256;

Bytes sasl_response(std::string_view text, bool is_first) {
  Writer out;
  out.i8('p');
  out.i32(0);
  if (is_first) {
    out.bytes(as_bytes(auth::scram_name(kHash)));
    out.i8(0);
    out.i32(static_cast<int32_t>(text.size()));
  }
  out.bytes(as_bytes(text));
  out.patch(1, static_cast<int32_t>(out.size() - 1));
  return std::move(out).take();
}

Bytes clear_password(const auth::Secret& password) {
  Writer out;
  out.i8('p');
  out.i32(static_cast<int32_t>(password.reveal().size() + 5));
  out.bytes(as_bytes(password.reveal()));
  out.i8(0);
  return std::move(out).take();
}

}  // namespace

Task<Result<void>> Connection::begin_tls() {
  if (address_.tls_network == nullptr) co_return Result<void>();
  Writer out;
  out.i32(8);
  out.i32(kTlsRequest);
  WEIR_CO_CHECK(co_await send(std::move(out).take()));
  std::byte received{};
  WEIR_CO_TRY(const size_t count, co_await stream_->read_some({&received, 1}));
  if (count == 0 || static_cast<char>(received) != 'S')
    co_return fail(ErrorCode::kUnsupportedFeature,
                   fmt::format("{} does not support TLS; the password was not sent", address_.at.text()));
  stream_ = address_.tls_network->dial(std::move(stream_), address_.at.host);
  co_return Result<void>();
}

Task<Result<void>> Connection::authenticate(ByteView request) {
  Reader reader(request);
  const int32_t kind = reader.i32();
  const std::string_view received = as_text(reader.rest());
  if (kind == kAuthenticationOk) co_return Result<void>();
  if (address_.password.empty()) {
    co_return fail(ErrorCode::kSaslAuthenticationFailed,
                   fmt::format("{} requires authentication\n"
                               "specify a client.properties file with credentials (see weir user add) with --command-config FILE",
                               address_.at.text()));
  }
  const std::string& host = address_.at.host;
  const bool is_confidential =
      address_.tls_network != nullptr || host == "localhost" || host == "::1" || host.starts_with("127.");
  if (kind == kClearPassword && address_.is_token_login && is_confidential) {
    Bytes password = clear_password(address_.password);
    co_return co_await send(std::move(password));
  }
  if (kind == kSasl && received.contains(auth::scram_name(kHash))) {
    Bytes nonce(auth::kNonceBytes);
    environment_.random.fill(nonce);
    scram_.emplace(kHash, address_.user, address_.password, base64_encode(nonce));
    const std::string first = scram_->begin();
    co_return co_await send(sasl_response(first, true));
  }
  if (kind == kSaslContinue && scram_) {
    WEIR_CO_TRY(const std::string last, scram_->respond(received));
    co_return co_await send(sasl_response(last, false));
  }
  if (kind == kSaslFinal && scram_) co_return scram_->check(received);
  co_return fail(
      ErrorCode::kUnsupportedFeature,
      fmt::format("{} requires an authentication method that weir sql does not support; use psql", address_.at.text()));
}

}  // namespace weir::shell
