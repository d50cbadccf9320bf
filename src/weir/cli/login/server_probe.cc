#include "weir/cli/login/server_probe.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "weir/protocol/sasl_handshake.h"
#include "weir/rpc/network_connection.h"
#include "weir/tls/certificate_info.h"
#include "weir/tls/chain.h"
#include "weir/tls/dialer.h"

namespace weir::cli {
namespace {

constexpr Duration kServerTimeout = 10s;
// PLAIN is last because it reveals the password to the server.
constexpr std::string_view kMechanismsTried[] = {"SCRAM-SHA-512", "SCRAM-SHA-256", "PLAIN"};

rpc::Patience patience_from(runtime::Environment& env) { return {Deadline::at(env.executor.now() + kServerTimeout), {}}; }

// Opens a connection and authenticates as `identity`. If `identity` is null, requests the list of mechanisms instead.
Task<Result<protocol::SaslHandshakeResponse>> probe_server(runtime::Environment plain, runtime::Endpoint server,
                                                           tls::Settings tls, std::shared_ptr<const auth::Identity> identity) {
  tls::Dialer dialer(plain);
  WEIR_CO_CHECK(co_await dialer.secure(std::move(tls)));
  runtime::TaskGroup loops(plain.executor);
  const bool is_anonymous = identity == nullptr;
  auto connection =
      co_await rpc::NetworkConnection::open(dialer.environment(), loops, std::move(server),
                                            {.client_id = "weir-login", .identity = std::move(identity)}, patience_from(plain));
  Result<protocol::SaslHandshakeResponse> response;
  if (connection && is_anonymous) {
    protocol::SaslHandshakeRequest request;
    request.mechanism = kMechanismsTried[0];
    response = co_await (*connection)->call(std::move(request), patience_from(plain));
  }
  if (connection)
    (*connection)->close();
  else
    response = fail(connection.error());
  (void)co_await loops.join();
  co_return response;
}

}  // namespace

Task<Result<ServerCa>> fetch_server_ca(runtime::Environment env, runtime::Endpoint server) {
  WEIR_CO_TRY(const tls::Chain chain, co_await tls::fetch_server_chain(env, std::move(server), patience_from(env).deadline));
  const auto judged = tls::verify_chain(chain, env.clock.wall_ms());
  if (!judged) co_return ServerCa{};
  WEIR_CO_TRY(const tls::CertificateInfo facts, tls::certificate_info(judged->chain.back()));
  WEIR_CO_TRY(std::string pem, tls::pem_of(judged->chain.back()));
  co_return ServerCa{facts.subject, facts.fingerprint, std::move(pem), judged->is_system_trusted};
}

Task<Result<std::vector<std::string>>> fetch_mechanisms(runtime::Environment env, runtime::Endpoint server, tls::Settings tls) {
  WEIR_CO_TRY(const protocol::SaslHandshakeResponse response, co_await probe_server(env, server, std::move(tls), nullptr));
  std::vector<std::string> known;
  if (response.error_code == ErrorCode::kIllegalSaslState) co_return known;
  for (const std::string_view one : kMechanismsTried) {
    if (std::ranges::find(response.mechanisms, one) != response.mechanisms.end()) known.emplace_back(one);
  }
  if (!known.empty()) co_return known;
  co_return fail(ErrorCode::kUnsupportedSaslMechanism,
                 fmt::format("{} does not support password authentication; its SASL mechanisms are {}", server.text(),
                             fmt::join(response.mechanisms, ", ")));
}

Task<Result<auth::Identity>> authenticate_at(runtime::Environment env, runtime::Endpoint server, tls::Settings tls,
                                             std::vector<std::string> mechanisms, std::string user, auth::Secret password) {
  Error last_error(ErrorCode::kSaslAuthenticationFailed);
  for (const std::string& mechanism : mechanisms) {
    const auth::Identity identity{.mechanism = mechanism, .user = user, .password = password};
    const auto met = co_await probe_server(env, server, tls, std::make_shared<const auth::Identity>(identity));
    if (met) co_return identity;
    if (met.error().code() != ErrorCode::kSaslAuthenticationFailed) co_return fail(met.error());
    last_error = met.error();
  }
  co_return fail(std::move(last_error));
}

}  // namespace weir::cli
