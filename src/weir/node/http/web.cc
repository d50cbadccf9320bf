#include "weir/node/http/web.h"

#include <algorithm>

#include "weir/node/among_brokers.h"
#include "weir/node/http/caller_transport.h"
#include "weir/node/own_transport.h"
#include "weir/node/sql/sql_service.h"
#include "weir/node/version.h"

namespace weir::node {

Web::Web(Surroundings& around, const Directories& directories, const Controller& controller, const Broker& broker,
         SqlService& sql, const Entrance& entrance)
    : around_(around), directories_(directories), controller_(controller), broker_(broker), sql_(sql), entrance_(entrance) {}

Task<Result<void>> Web::check() {
  const std::optional<HttpOptions>& http = around_.options.http;
  if (!http || http->next_free_port) co_return Result<void>();
  const auto found = co_await around_.environment.network.probe(http->bind);
  if (!found) co_return fail(found.error());
  co_return Result<void>();
}

Task<Result<void>> Web::open() {
  const NodeOptions& options = around_.options;
  if (!options.http) co_return Result<void>();
  pages_ = std::make_unique<Pages>(PageSources{.environment = around_.environment,
                                               .options = options,
                                               .ready = around_.ready,
                                               .metrics = around_.metrics,
                                               .metadata = controller_.metadata(),
                                               .partitions = directories_.partitions(),
                                               .groups = broker_.services().groups,
                                               .share_states = broker_.services().share_states,
                                               .shares = broker_.services().shares,
                                               .cleaner = broker_.cleaner(),
                                               .telemetry = broker_.services().telemetry,
                                               .sql = sql_});
  logouts_ = std::make_unique<SharedLogouts>(around_.named("http"), controller_.metadata());
  door_ = std::make_unique<Door>(around_.named("http", around_.to_brokers),
                                 DoorOptions{.gate = entrance_.gate,
                                             .means = *this,
                                             .facts = *this,
                                             .plain = *pages_,
                                             .names = names(),
                                             .ready = &around_.ready,
                                             .provider = entrance_.gate.provider(),
                                             .ended = logouts_.get(),
                                             .quotas = &broker_.services(),
                                             .secure = options.http->is_encrypted ? entrance_.encryption.for_doors() : nullptr});
  WEIR_CO_CHECK(co_await door_->listen(*options.http));
  if (entrance_.gate.asks()) co_await listen_for_owner();
  door_->serve();
  co_return Result<void>();
}

console::RoomMeans Web::means_for(const auth::Caller& caller) {
  auto own = std::make_unique<OwnTransport>(around_.environment.executor, broker_.services(),
                                            address_among_brokers(around_.options), "weir-console", caller);
  client::ClientOptions client = own->client();
  auto transport = std::make_unique<CallerTransport>(around_.to_brokers.environment(), around_.options.to_brokers.identity,
                                                     broker_.services(), std::move(own));
  client.transport = transport.get();
  return {.client = std::move(client),
          .transport = std::move(transport),
          .engine = sql_.engine_for(caller),
          .sql = sql_.routes_for(caller)};
}

// Those that clients are told, and those of the certificate.
console::HostNames Web::names() const {
  const NodeOptions& options = around_.options;
  console::HostNames names;
  for (const runtime::Endpoint& advertised : options.advertised) names.push_back(advertised.host);
  if (!options.http->told_host.empty()) names.push_back(options.http->told_host);
  if (options.doors.tls) names.insert(names.end(), options.doors.tls->names.begin(), options.doors.tls->names.end());
  return names;
}

// Beside that of Kafka's listeners.
Task<void> Web::listen_for_owner() {
  const std::string& dir = around_.options.state_dir;
  Result<void> listening = co_await around_.environment.disk.create_directories(dir);
  if (listening) listening = co_await door_->listen_for_owner(fmt::format("{}/{}", dir, kWebSocket));
  if (!listening) {
    around_.environment.log.warning("commands on this machine need --command-config as on any other: {}",
                                    listening.error().describe());
  }
}

Task<Result<void>> Web::stop() {
  if (door_ == nullptr) co_return Result<void>();
  co_await door_->stop();
  door_.reset();
  co_await logouts_->close();
  if (entrance_.gate.asks())
    (void)co_await around_.environment.disk.remove(fmt::format("{}/{}", around_.options.state_dir, kWebSocket));
  co_return Result<void>();
}

console::NodeFacts Web::facts() const {
  const NodeOptions& options = around_.options;
  const replication::PartitionTraffic traffic = directories_.partitions().traffic();
  console::NodeFacts facts{.version = std::string(kVersion),
                           .node = options.server.node_id.value(),
                           .cluster = options.server.cluster_id,
                           .kafka = kafka_addresses(options),
                           .mail = options.engine.sender.smtp_url,
                           .records_in = traffic.records_in,
                           .bytes_in = traffic.bytes_in,
                           .directories = options.logs.dirs};
  if (options.process == nullptr) return facts;
  const ProcessStats stats = options.process->stats();
  facts.started = TimestampMs(stats.start_unix_seconds * 1000);
  facts.cpu_seconds = stats.cpu_seconds;
  facts.cores = stats.cores;
  facts.memory_bytes = stats.resident_bytes;
  sql_.add_usage(facts);
  return facts;
}

std::optional<runtime::Endpoint> Web::endpoint() const {
  if (door_ == nullptr) return std::nullopt;
  const HttpOptions& http = *around_.options.http;
  return runtime::Endpoint{http.told_host.empty() ? http.bind.host : http.told_host, door_->local().port};
}

}  // namespace weir::node
