#include "weir/server/broker_server.h"

#include "weir/metadata/controller/tokens.h"
#include "weir/metadata/topic_config.h"
#include "weir/security/stored_credentials.h"
#include "weir/server/connection.h"

namespace weir::server {
namespace {
constexpr Duration kPauseWithoutDescriptors = 100ms;
constexpr Duration kLookAround = 5s;   // for idle connections with large buffers
constexpr size_t kUnauthenticatedShare = 4;  // one of so many connections may be a newcomer's
}

BrokerServer::BrokerServer(Services& services)
    : services_(services),
      refusals_(services.environment.log),
      rate_(services.quotas.window()),
      acceptors_(services.environment.executor),
      connections_(services.environment.executor) {
  services_.metrics.gauge("kafka_server_socketservermetrics_connection_count", "Open connections.", {},
                          [this] { return static_cast<double>(connections_.size()); });
  services_.metrics.gauge("weir_request_bytes_in_memory", "Bytes of requests that have been read and are awaiting a response.", {},
                          [this] { return static_cast<double>(services_.bytes.requests.used()); });
  services_.metrics.gauge("weir_response_bytes_in_memory", "Bytes of responses waiting to be sent.", {},
                          [this] { return static_cast<double>(services_.bytes.answers.used()); });
  for (size_t shard = 0; shard < (services_.options.shards == nullptr ? 1 : services_.options.shards->size()); ++shard) {
    services_.metrics.gauge("weir_shard_connections", "Connections whose I/O runs on this shard.", {{"shard", std::to_string(shard)}}, [this, shard] {
      size_t count = 0;
      open_.for_each([&](const Connection& connection) { count += connection.shard() == shard ? 1 : 0; });
      return static_cast<double>(count);
    });
  }
}

BrokerServer::~BrokerServer() = default;

Task<Result<void>> BrokerServer::listen() {
  for (const ListenerOptions& options : services_.options.listeners) {
    runtime::Network& network = options.network == nullptr ? services_.environment.network : *options.network;
    WEIR_CO_TRY(std::unique_ptr<runtime::Listener> listener, co_await network.listen(options.bind));
    listeners_.push_back(std::move(listener));
  }
  co_return Result<void>();
}

void BrokerServer::accept(bool on_controllers) {
  if (acceptors_.empty()) acceptors_.spawn(&BrokerServer::look_around, this);
  for (size_t i = 0; i < listeners_.size(); ++i) {
    if (services_.options.listeners[i].serves_controller == on_controllers) acceptors_.spawn(&BrokerServer::accept_loop, this, i);
  }
}

Task<void> BrokerServer::look_around(BrokerServer* self) {
  runtime::Executor& executor = self->services_.environment.executor;
  while (co_await runtime::sleep_until(executor, executor.now() + kLookAround, self->stop_.token())) {
    self->open_.for_each([](Connection& connection) { connection.shrink_if_idle(); });
    self->refusals_.settle(executor.now());
  }
}

// What the configuration says now; where it says no more than Kafka's default, which is no limit, our own.
size_t BrokerServer::limit(std::string_view option, size_t without) const {
  const metadata::ConfigContext config{*services_.metadata.image(), services_.static_config, services_.options.node_id};
  const int64_t configured = metadata::effective_broker_number(config, option);
  return configured == INT32_MAX ? without : static_cast<size_t>(configured);
}

Task<void> BrokerServer::wait_for_turn(const runtime::Stream& stream) {
  runtime::Executor& executor = services_.environment.executor;
  const MonoTime now = executor.now();
  const MonoTime turn = rate_.admit(now, static_cast<int64_t>(limit("max.connection.creation.rate", INT32_MAX)));
  if (turn <= now) co_return;
  refusals_.say(now, fmt::format("throttling the connection from {} for {} ms: max.connection.creation.rate exceeded", stream.peer().text(),
                                 (turn - now) / 1ms));
  (void)co_await runtime::sleep_until(executor, turn, stop_.token());
}

// How much too soon a connection comes for the quota of its address.
Duration BrokerServer::too_soon(size_t index, const std::string& address) {
  const metadata::QuotaTable& quotas = services_.metadata.image()->quotas;
  if (quotas.empty() || services_.options.listeners[index].serves_controller) return 0ms;
  const MonoTime now = services_.environment.executor.now();
  const Duration wait = services_.quotas.admit_connection(quotas, address, now);
  if (wait > 0ms) refusals_.say(now, fmt::format("rejected a connection from {}: connection_creation_rate quota exceeded", address));
  return wait;
}

Task<void> BrokerServer::accept_loop(BrokerServer* self, size_t index) {
  while (!self->stopping_) {
    Result<std::unique_ptr<runtime::Stream>> stream = co_await self->listeners_[index]->accept();
    if (stream) {
      co_await self->wait_for_turn(**stream);
      self->connections_.spawn(&BrokerServer::serve_connection, self, index, std::move(*stream));
    } else if (stream.error().code() == ErrorCode::kUnavailable) {
      self->services_.environment.log.warning("cannot accept a connection: {}", stream.error().message());
      (void)co_await runtime::sleep_until(self->services_.environment.executor, self->services_.environment.executor.now() + kPauseWithoutDescriptors);
    } else {
      co_return;
    }
  }
}

Task<void> BrokerServer::serve_connection(BrokerServer* self, size_t index, std::unique_ptr<runtime::Stream> stream) {
  const ServerOptions& options = self->services_.options;
  const std::string address = stream->peer().host;
  size_t& from_address = self->by_address_[address];
  const size_t most = std::min(self->limit("max.connections", options.max_connections), options.connections_possible);
  const size_t most_per_ip = self->limit("max.connections.per.ip", options.max_connections_per_ip);
  if (self->stopping_ || self->connections_.size() > most || from_address >= most_per_ip) {
    self->refusals_.say(self->services_.environment.executor.now(),
                        fmt::format("rejected a connection from {}: {} connections are open, {} from this address", stream->peer().text(),
                                    self->connections_.size() - 1, from_address));
    if (from_address == 0) self->by_address_.erase(address);
    co_return;
  }
  if (const Duration wait = self->too_soon(index, address); wait > 0ms) {
    if (from_address == 0) self->by_address_.erase(address);
    // Closed when its turn would have come, so that who tries again at once does not come too soon again.
    (void)co_await runtime::sleep_until(self->services_.environment.executor, self->services_.environment.executor.now() + wait, self->stop_.token());
    co_return;
  }
  ++from_address;
  {
    Connection connection(self->services_, options.listeners[index], std::move(stream), self->refusals_, self->logins_);
    self->open_.push_back(connection);
    if (UnauthenticatedConnection* const one = connection.unauthenticated_entry()) self->receive(*one, most);
    co_await connection.serve();
  }
  const auto counted = self->by_address_.find(address);
  WEIR_ASSERT(counted != self->by_address_.end() && counted->second > 0);
  if (--counted->second == 0) self->by_address_.erase(counted);
}

void BrokerServer::receive(UnauthenticatedConnection& one, size_t connections_max) {
  unauthenticated_.add(one);
  if (unauthenticated_.size() <= std::max<size_t>(1, connections_max / kUnauthenticatedShare)) return;
  Connection& oldest = unauthenticated_.evict_oldest();
  refusals_.say(services_.environment.executor.now(),
                fmt::format("closing {}: it is the oldest unauthenticated connection, and {} more are waiting to authenticate", oldest.peer().text(),
                            unauthenticated_.size()));
  oldest.close();
}

Task<void> BrokerServer::on_metadata(const metadata::MetadataDelta& delta, metadata::ImageRef image) {
  if (!delta.scram_changed() && !delta.tokens_changed()) co_return;
  logins_.token_key = metadata::token_key(services_.static_config);
  logins_.latest_image = image;
  const security::ImageCredentials credentials(*image, logins_.token_key);
  open_.for_each([&](Connection& connection) { connection.look_again(credentials); });
}

Task<void> BrokerServer::stop(Deadline deadline) {
  stopping_ = true;
  stop_.request_stop();
  for (const auto& listener : listeners_) listener->close();
  open_.for_each([](Connection& connection) { connection.drain(); });
  const Result<void> ended = co_await connections_.join(deadline);
  if (!ended) open_.for_each([](Connection& connection) { connection.close(); });
  (void)co_await connections_.join();
  (void)co_await acceptors_.join();
}

}  // namespace weir::server
