#include "weir/node/node.h"

#include <fmt/ranges.h>

#include "weir/base/loopback.h"
#include "weir/node/auth/audit_writer.h"
#include "weir/node/auto_balance.h"
#include "weir/node/broker.h"
#include "weir/node/auth/encryption.h"
#include "weir/node/auth/broker_access_control.h"
#include "weir/node/mirror_service.h"
#include "weir/node/mqtt/mqtt_service.h"
#include "weir/node/recovery/declared_snapshot.h"
#include "weir/node/sql/sql_service.h"
#include "weir/node/sql/pg_service.h"
#include "weir/node/tier/cluster_saver.h"
#include "weir/node/version.h"
#include "weir/node/http/web.h"

namespace weir::node {
namespace {

constexpr Duration kStartGrace = 2s;  // for a start that somebody wants to end: one that waits for others would never

// A container advertises localhost for the clients on its host, beside names that only other containers resolve.
std::string link_host_of(const NodeOptions& options) {
  for (size_t i = 0; i < options.advertised.size(); ++i) {
    if (!options.server.listeners[i].serves_controller && is_loopback_address(options.advertised[i].host)) return "localhost";
  }
  return address_for_clients(options).host;
}

}  // namespace

Node::Node(runtime::Environment environment, NodeOptions options)
    : around_(environment, std::move(options)), constructed_(environment.executor.now()), tasks_(environment.executor) {
  if (!around_.options.is_broker) around_.options.sql_launcher = nullptr;
  Encryption& encryption = add<Encryption>(around_);
  directories_ = &add<Directories>(around_);
  controller_ = &add<Controller>(around_, *directories_);
  const Broker& broker = add<Broker>(around_, *directories_, *controller_, encryption.certificates());
  broker_ = &broker;
  const BrokerAccessControl& gatekeeper = add<BrokerAccessControl>(around_, broker);
  const DoorSecurity& doors = around_.options.doors;
  const bool has_token = !doors.asks && doors.requires_token && doors.is_reachable && around_.options.is_broker;
  const AccessTokenFile& token_file =
      add<AccessTokenFile>(around_.environment, has_token ? std::optional(doors.token) : std::nullopt, around_.options.state_dir);
  entrance_ = std::make_unique<ServiceSecurity>(gatekeeper, encryption, token_file);
  add<AuditWriter>(around_, broker);
  parts_.push_back(make_snapshot_recorder(around_, broker));
  parts_.push_back(make_cluster_saver(around_, broker));
  parts_.push_back(make_mirror_service(around_, broker));
  sql_ = &add<SqlService>(around_, broker, *entrance_);
  const std::optional<HttpOptions> postgres = around_.options.sql_launcher == nullptr ? std::nullopt : around_.options.postgres;
  sql_door_ = &add<PgService>(around_.named("sql"), postgres, *sql_, token_file, entrance_.get(), around_.options.state_dir,
                              around_.options.postgres_sessions_per_user_max);
  sql_->advertise(*sql_door_);
  web_ = &add<Web>(around_, *directories_, *controller_, broker, *sql_, *entrance_);
  if (around_.options.mqtt) parts_.push_back(make_mqtt_service(around_, broker, *entrance_));
  parts_.push_back(make_auto_balance(around_, *directories_, *controller_));
}

Node::~Node() {
  // First, because the other shards use the connections.
  if (runtime::ShardPool* const shards = around_.options.server.shards) shards->stop();
  while (!parts_.empty()) parts_.pop_back();
}

// A start that only needs a moment more ends as well as a stop after it: then the logs are closed as they should be.
Task<void> Node::limit_start(Node* self, runtime::StopToken stop) {
  runtime::Executor& executor = self->around_.environment.executor;
  (void)co_await self->started_.wait(executor, Deadline::never(), stop);
  if (stop.stop_requested() && !co_await self->started_.wait(executor, Deadline::at(executor.now() + kStartGrace))) {
    self->around_.abort_source.request_stop();
  }
}

Task<Result<void>> Node::run(runtime::StopToken stop) {
  around_.stop = stop;
  tasks_.spawn(&Node::limit_start, this, stop);
  const Result<void> started = co_await start();
  started_.set();
  (void)co_await tasks_.join();
  if (started) {
    announce();
    around_.ready.set();
    runtime::Executor& executor = around_.environment.executor;
    while (!around_.failure && !stop.stop_requested()) (void)co_await around_.failure_waiters.wait(executor, Deadline::never(), stop);
    around_.ready.reset();
    around_.environment.log.info("stopping");
  }
  const Result<void> stopped = co_await stop_parts();
  if (around_.failure) co_return fail(*around_.failure);
  if (!started && started.error().code() == ErrorCode::kCancelled && stop.stop_requested()) co_return stopped;
  if (!started) co_return started;
  if (stopped) around_.environment.log.info("stopped");
  co_return stopped;
}

Task<Result<void>> Node::start() {
  for (const auto& part : parts_) WEIR_CO_CHECK(co_await part->check());
  for (const auto& part : parts_) WEIR_CO_CHECK(co_await part->open());
  for (const auto& part : parts_) WEIR_CO_CHECK(co_await part->serve());
  co_return Result<void>();
}

Task<Result<void>> Node::stop_parts() {
  // First, so that no session or HTTP request waits for a SQL process that hangs, and while sinks can still write.
  Result<void> outcome = co_await sql_->stop();
  for (size_t i = parts_.size(); i-- > 0;) {
    const Result<void> stopped = co_await parts_[i]->stop();
    if (outcome) outcome = stopped;
  }
  co_return outcome;
}

runtime::Endpoint Node::listener(size_t index) const {
  const std::vector<server::ListenerOptions>& listeners = around_.options.server.listeners;
  WEIR_ASSERT(index < listeners.size(), index);
  return listeners[index].bind;
}

std::optional<runtime::Endpoint> Node::http() const { return web_->endpoint(); }
std::optional<runtime::Endpoint> Node::sql() const { return sql_door_->endpoint(); }
metadata::MetadataService& Node::metadata() { return controller_->metadata(); }
std::vector<std::string> Node::http_routes() const { return web_->routes(); }
server::TxnVerifier& Node::txn_verifier() { return broker_->services().txn_verifier; }
replication::PartitionManager& Node::partitions() { return directories_->partitions(); }
storage::LogManager& Node::logs() { return directories_->logs(); }

void Node::announce() const {
  const NodeOptions& options = around_.options;
  const runtime::Environment& environment = around_.environment;
  const Duration took = options.process != nullptr ? options.process->since_start() : environment.executor.now() - constructed_;
  std::string where;
  for (size_t i = 0; i < options.advertised.size(); ++i) {
    if (options.server.listeners[i].is_of_owner) continue;
    where += options.server.listeners[i].serves_controller ? "controller " : "Kafka ";
    where += options.advertised[i].text() + ", ";
  }
  if (const auto sql = sql_door_->endpoint()) where += "SQL " + sql->text() + ", ";
  if (const auto pages = http()) where += fmt::format("{}://{}, ", options.http->is_encrypted ? "https" : "http", pages->text());
  if (const runtime::ShardPool* const shards = options.server.shards)
    environment.log.info("using up to {} shards (weir.shards)", shards->size());
  if (const AccessTokenFile& file = entrance_->token_file; file.token() != nullptr) {
    const auto pages = http();
    // A warning, because containers often hide the other levels.
    environment.log.warning("{}", file.announcement(pages ? console_link_of(*options.http, pages->port, link_host_of(options)) : ""));
  }
  environment.log.info("weir {} is ready in {} ms: {}data {} (cluster {})", kVersion, took.count() / 1'000'000, where,
                       fmt::join(options.logs.dirs, ", "), options.server.cluster_id);
}

}  // namespace weir::node
