#include "weir/node/http/web.h"

#include "weir/node/auth/oidc_client.h"
#include "weir/node/http/caller_transport.h"
#include "weir/node/http/descriptor_share.h"
#include "weir/node/pod_names.h"
#include "weir/node/sql/sql_service.h"
#include "weir/node/version.h"

namespace weir::node {

Web::Web(NodeContext& context, const Directories& directories, const Controller& controller, const Broker& broker,
         SqlService& sql, const ServiceSecurity& security)
    : context_(context), directories_(directories), controller_(controller), broker_(broker), sql_(sql), security_(security) {}

Task<Result<void>> Web::check() {
  for (const std::optional<HttpOptions>* listener : {&context_.options.http, &context_.options.registry}) {
    if (*listener && !(*listener)->next_free_port) WEIR_CO_CHECK(co_await context_.environment.network.probe((*listener)->bind));
  }
  co_return Result<void>();
}

Task<Result<void>> Web::open() {
  const NodeOptions& options = context_.options;
  if (!options.http) co_return Result<void>();
  if (options.doors.oidc != nullptr) {
    auto client = std::make_unique<OidcClient>(context_.named("http"), *options.doors.oidc, options.http->proxy.url,
                                               security_.access_control.credentials());
    WEIR_CO_CHECK(co_await client->open());
    sign_on_ = std::move(client);
  }
  pages_ = std::make_unique<Pages>(PageSources{.environment = context_.environment,
                                               .options = options,
                                               .ready = context_.ready,
                                               .metrics = context_.metrics,
                                               .metadata = controller_.metadata(),
                                               .partitions = directories_.partitions(),
                                               .groups = broker_.services().groups,
                                               .share_states = broker_.services().share_states,
                                               .shares = broker_.services().shares,
                                               .cleaner = broker_.cleaner(),
                                               .tier = broker_.tier(),
                                               .telemetry = broker_.services().telemetry,
                                               .sql = sql_,
                                               .mirrors = broker_.services().mirrors});
  logouts_ = std::make_unique<SharedLogouts>(context_.named("http"), controller_.metadata());
  state_.emplace(context_.environment.executor, controller_.metadata(), context_.stop);
  const bool has_history = options.is_broker && options.process != nullptr;  // a simulated node has no process
  const std::string history_dir = has_history ? runtime::parent_directory(options.state_dir) + "/history" : "";
  registry_transport_.emplace(context_, broker_.services(), "weir-registry");
  client::ClientOptions registry_client = registry_transport_->node_client();
  registry_client.retry_backoff.first = 20ms;
  registry_cluster_.emplace(context_.named("registry", context_.to_brokers), std::move(registry_client));
  registry_.emplace(*registry_cluster_, security_.access_control);
  const auto tls_network = [this](const HttpOptions& listener) {
    return listener.is_encrypted ? security_.encryption.service_network() : nullptr;
  };
  if (const int64_t files = options.http->shared_descriptors; files > 0)
    descriptor_share_ = std::make_unique<DescriptorShare>(directories_.logs().services().files, files, options.http->limits);
  http_service_ = std::make_unique<HttpService>(context_.named("http", context_.to_brokers),
                                                HttpServiceOptions{.access_control = security_.access_control,
                                                                   .backends = *this,
                                                                   .node_info = *this,
                                                                   .fallback = *pages_,
                                                                   .state = *state_,
                                                                   .history_dir = history_dir,
                                                                   .names = names(),
                                                                   .ready = &context_.ready,
                                                                   .has_console = options.is_broker,
                                                                   .provider = security_.access_control.provider(),
                                                                   .revoked_logins = logouts_.get(),
                                                                   .quotas = &broker_.services(),
                                                                   .proxy = options.http->proxy,
                                                                   .tls_network = tls_network(*options.http),
                                                                   .registry = &*registry_,
                                                                   .sign_on = sign_on_.get(),
                                                                   .shards = options.server.shards,
                                                                   .limits = options.http->limits,
                                                                   .connection_observer = descriptor_share_.get(),
                                                                   .token = security_.token_file.token()});
  WEIR_CO_CHECK(co_await http_service_->listen(*options.http));
  if (options.registry)
    WEIR_CO_CHECK(co_await http_service_->listen_for_registry(options.registry->bind, tls_network(*options.registry)));
  if (security_.access_control.requires_authentication()) co_await listen_for_owner();
  http_service_->serve();
  co_return Result<void>();
}

console::UserBackends Web::backends_for(const auth::Caller& caller) {
  auto transport = std::make_unique<CallerTransport>(context_, broker_.services(), "weir-console", caller);
  return {.client = transport->client(),
          .transport = std::move(transport),
          .engine = sql_.engine_for(caller),
          .sql = sql_.routes_for(caller)};
}

// The advertised host names and those in the certificate.
console::HostNames Web::names() const {
  const NodeOptions& options = context_.options;
  console::HostNames names;
  for (const runtime::Endpoint& advertised : options.advertised) {
    names.push_back(advertised.host);
    for (std::string& alias : pod_aliases(advertised.host)) names.push_back(std::move(alias));
  }
  if (!options.http->told_host.empty()) names.push_back(options.http->told_host);
  if (options.doors.tls) names.insert(names.end(), options.doors.tls->names.begin(), options.doors.tls->names.end());
  return names;
}

// The socket is next to the owner's Kafka socket.
Task<void> Web::listen_for_owner() {
  const std::string& dir = context_.options.state_dir;
  Result<void> listening = co_await context_.environment.disk.create_directories(dir);
  if (listening) listening = co_await http_service_->listen_for_owner(fmt::format("{}/{}", dir, kWebSocket));
  if (!listening) {
    context_.environment.log.warning("cannot open the local HTTP socket, so local commands need --command-config: {}",
                                     listening.error().describe());
  }
}

Task<Result<void>> Web::stop() {
  if (http_service_ == nullptr) co_return Result<void>();
  registry_->request_stop();
  co_await http_service_->stop();
  http_service_.reset();
  co_await registry_cluster_->shut_down();
  co_await logouts_->close();
  if (security_.access_control.requires_authentication())
    (void)co_await context_.environment.disk.remove(fmt::format("{}/{}", context_.options.state_dir, kWebSocket));
  co_return Result<void>();
}

console::NodeInfo Web::node_info() const {
  const NodeOptions& options = context_.options;
  const replication::PartitionTraffic traffic = directories_.partitions().traffic();
  console::NodeInfo node_info{.version = std::string(kVersion),
                              .node = options.server.node_id.value(),
                              .cluster = options.server.cluster_id,
                              .kafka = kafka_addresses(options),
                              .mail = options.engine.sender.smtp_url,
                              .records_in = traffic.records_in,
                              .bytes_in = traffic.bytes_in,
                              .directories = options.logs.dirs};
  if (options.process == nullptr) return node_info;
  const ProcessStats stats = options.process->stats();
  node_info.started = TimestampMs(stats.start_unix_seconds * 1000);
  node_info.cpu_seconds = stats.cpu_seconds;
  node_info.cores = stats.cores;
  node_info.memory_bytes = stats.resident_bytes;
  sql_.add_usage(node_info);
  return node_info;
}

std::optional<runtime::Endpoint> Web::endpoint() const {
  if (http_service_ == nullptr) return std::nullopt;
  const HttpOptions& http = *context_.options.http;
  return runtime::Endpoint{http.told_host.empty() ? http.bind.host : http.told_host, http_service_->local().port};
}

}  // namespace weir::node
