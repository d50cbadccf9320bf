#include "weir/node/sql/broker_client.h"

#include <algorithm>

#include "weir/node/sql/messages.h"

namespace weir::node {
namespace {

constexpr const char* kSqlClientId = "weir-sql";
constexpr size_t kNeedsPerCallMax = 1000;  // half a millisecond of the broker's thread
constexpr Duration kBrokerCallPause = 100ms;

}  // namespace

BrokerClient::BrokerClient(runtime::Environment& environment, runtime::ProcessLink& link, runtime::Endpoint address)
    : network_(link),
      environment_{environment.executor, environment.clock,   environment.random, network_,
                   environment.disk,     environment.offload, environment.log},
      address_(std::move(address)),
      access_changes_(link.counter()),
      calls_(environment.executor, link),
      connections_(environment.executor) {}

client::ClientOptions BrokerClient::client_options() {
  return {.bootstrap = {address_}, .transport = this, .client_id = kSqlClientId};
}

Task<void> BrokerClient::close() {
  calls_.close_idle();
  (void)co_await connections_.join();
}

Task<Result<rpc::ConnectionPtr>> BrokerClient::connect(runtime::Endpoint to, rpc::Patience patience) {
  return rpc::NetworkConnection::open(environment_, connections_, std::move(to), {.client_id = kSqlClientId},
                                      std::move(patience));
}

Task<Result<std::unique_ptr<runtime::Listener>>> BrokerClient::LinkNetwork::listen(runtime::Endpoint /*at*/) {
  co_return fail(ErrorCode::kInvalidArgument, "the SQL process has no listeners");
}

Task<Result<runtime::Endpoint>> BrokerClient::LinkNetwork::probe(runtime::Endpoint /*at*/) {
  co_return fail(ErrorCode::kInvalidArgument, "the SQL process has no listeners");
}

Task<Result<std::unique_ptr<runtime::Stream>>> BrokerClient::LinkNetwork::connect(runtime::Endpoint /*to*/,
                                                                                  Deadline /*deadline*/) {
  Result<std::unique_ptr<runtime::Stream>> stream = co_await link.connect();
  if (!stream) co_return fail(ErrorCode::kConnectionRefused, stream.error().message());
  WEIR_CO_CHECK(co_await send_message(stream->get(), BrokerRequest(OpenKafkaConnection())));
  co_return stream;
}

// A call fails only while one of the processes is out of file descriptors.
template <typename Call>
Task<Result<typename Call::Response>> BrokerClient::call_with_retries(Call call) {
  for (int attempt = 1;; ++attempt) {
    Result<typename Call::Response> response = co_await calls_.call<BrokerRequest>(call);
    if (!response) ++*access_changes_;  // a denial for this reason must not be cached
    if (response || attempt == kAttemptsMax) co_return response;
    (void)co_await runtime::sleep_until(environment_.executor, environment_.executor.now() + kBrokerCallPause);
  }
}

Task<std::vector<bool>> BrokerClient::are_allowed(auth::Caller caller, std::vector<engine::AclCheck> needs) {
  std::vector<bool> allowed;
  while (allowed.size() < needs.size()) {
    const auto part = std::span(needs).subspan(allowed.size(), std::min(needs.size() - allowed.size(), kNeedsPerCallMax));
    const Result<std::vector<bool>> response = co_await call_with_retries(Authorize{caller, {part.begin(), part.end()}});
    if (!response || response->size() != part.size()) break;
    allowed.insert(allowed.end(), response->begin(), response->end());
  }
  allowed.resize(needs.size(), false);
  co_return allowed;
}

Task<std::optional<Uuid>> BrokerClient::user_id(auth::Principal user) {
  if (user.type == auth::kRole) {  // it has no ID of its own
    auth::Caller role{.principal = std::move(user), .host = {}};
    const auth::RoleDirectory roles = co_await roles_of(std::move(role));
    co_return roles.own.empty() ? std::optional<Uuid>() : std::optional<Uuid>(auth::kExternalUserId);
  }
  const Result<std::optional<Uuid>> id = co_await call_with_retries(GetUserId{std::move(user.name)});
  co_return id.value_or(std::nullopt);
}

Task<bool> BrokerClient::may_alter_cluster(auth::Caller caller) {
  const Result<bool> allowed = co_await call_with_retries(AuthorizeAlterCluster{std::move(caller)});
  co_return allowed.value_or(false);
}

Task<auth::RoleDirectory> BrokerClient::roles_of(auth::Caller caller) {
  Result<auth::RoleDirectory> roles = co_await call_with_retries(GetRoles{std::move(caller)});
  co_return std::move(roles).value_or(auth::RoleDirectory());
}

}  // namespace weir::node
