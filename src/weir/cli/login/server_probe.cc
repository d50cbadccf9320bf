#include "weir/cli/login/server_probe.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "weir/protocol/sasl_handshake.h"
#include "weir/rpc/network_connection.h"
#include "weir/tls/chain.h"
#include "weir/tls/dialer.h"
#include "weir/tls/facts.h"

namespace weir::cli {
namespace {

using runtime::Task;

constexpr Duration kServerPatience = 10s;
// PLAIN shows the server the password itself: it comes last.
constexpr std::string_view kMechanismsTried[] = {"SCRAM-SHA-512", "SCRAM-SHA-256", "PLAIN"};

rpc::Patience patience_from(runtime::Environment& env) { return {Deadline::at(env.executor.now() + kServerPatience), {}}; }

// Opens a connection, and asks how logins are taken when nobody logs in by it.
Task<Result<protocol::SaslHandshakeResponse>> meet_server(runtime::Environment plain, runtime::Endpoint server, tls::Settings tls,
                                                          std::shared_ptr<const auth::Identity> identity) {
  tls::Dialer dialer(plain);
  WEIR_CO_CHECK(co_await dialer.secure(std::move(tls)));
  runtime::TaskGroup loops(plain.executor);
  const bool asks = identity == nullptr;
  auto there =
      co_await rpc::NetworkConnection::open(dialer.environment(), loops, std::move(server),
                                            {.client_id = "weir-login", .identity = std::move(identity)}, patience_from(plain));
  Result<protocol::SaslHandshakeResponse> answer;
  if (there && asks) {
    protocol::SaslHandshakeRequest request;
    request.mechanism = kMechanismsTried[0];
    answer = co_await (*there)->call(std::move(request), patience_from(plain));
  }
  if (there)
    (*there)->close();
  else
    answer = fail(there.error());
  (void)co_await loops.join();
  co_return answer;
}

}  // namespace

Task<Result<ServerAuthority>> authority_of(runtime::Environment env, runtime::Endpoint server) {
  WEIR_CO_TRY(const tls::Chain chain, co_await tls::chain_of_server(env, std::move(server), patience_from(env).deadline));
  const auto judged = tls::judge_chain(chain, env.clock.wall_ms());
  if (!judged) co_return ServerAuthority{};
  WEIR_CO_TRY(const tls::Facts facts, tls::facts_of(judged->chain.back()));
  WEIR_CO_TRY(std::string pem, tls::pem_of(judged->chain.back()));
  co_return ServerAuthority{facts.subject, facts.fingerprint, std::move(pem), judged->is_trusted_here};
}

Task<Result<std::vector<std::string>>> mechanisms_of(runtime::Environment env, runtime::Endpoint server, tls::Settings tls) {
  WEIR_CO_TRY(const protocol::SaslHandshakeResponse answer, co_await meet_server(env, server, std::move(tls), nullptr));
  std::vector<std::string> known;
  if (answer.error_code == ErrorCode::kIllegalSaslState) co_return known;
  for (const std::string_view one : kMechanismsTried) {
    if (std::ranges::find(answer.mechanisms, one) != answer.mechanisms.end()) known.emplace_back(one);
  }
  if (!known.empty()) co_return known;
  co_return fail(ErrorCode::kUnsupportedSaslMechanism,
                 fmt::format("{} takes no passwords, but logins by {}", server.text(), fmt::join(answer.mechanisms, ", ")));
}

Task<Result<auth::Identity>> log_in_at(runtime::Environment env, runtime::Endpoint server, tls::Settings tls,
                                       std::vector<std::string> mechanisms, std::string user, auth::Secret password) {
  Error refused(ErrorCode::kSaslAuthenticationFailed);
  for (const std::string& mechanism : mechanisms) {
    const auth::Identity identity{.mechanism = mechanism, .user = user, .password = password};
    const auto met = co_await meet_server(env, server, tls, std::make_shared<const auth::Identity>(identity));
    if (met) co_return identity;
    if (met.error().code() != ErrorCode::kSaslAuthenticationFailed) co_return fail(met.error());
    refused = met.error();
  }
  co_return fail(std::move(refused));
}

}  // namespace weir::cli
