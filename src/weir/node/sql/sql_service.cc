#include "weir/node/sql/sql_service.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/loopback.h"
#include "weir/base/metric_text.h"
#include "weir/node/auth/service_security.h"
#include "weir/node/broker.h"
#include "weir/node/inter_broker_listener.h"
#include "weir/node/quorum_waits.h"
#include "weir/node/sql/http_relay.h"
#include "weir/node/sql/pg_service.h"
#include "weir/node/sql/remote_engine.h"
#include "weir/node/sql/session_relay.h"
#include "weir/node/sql/sql_supervisor.h"
#include "weir/storage/log_manager.h"

namespace weir::node {
namespace {

constexpr Duration kCancelWaitMax = 5s;
constexpr Duration kSessionsEndWaitMax = 1s;
constexpr Duration kQuorumCheckInterval = 1s;
// The SQL process of a killed broker has the port of the endpoints until the kernel has freed its memory.
constexpr Duration kEndpointPortWaitMax = 5s;
constexpr Duration kStopWithoutQuorumMax = 2s;

// Without a quorum, the SQL process can neither commit nor hand its jobs over, and would wait for each request to time out.
Task<void> kill_without_quorum(NodeContext* context, server::Services* services, SqlSupervisor* supervisor,
                               runtime::StopToken exited) {
  runtime::Executor& executor = context->environment.executor;
  Result<void> available;
  for (;;) {
    const MonoTime next = executor.now() + (available ? kQuorumCheckInterval : kStopWithoutQuorumMax);
    const Result<void> slept = co_await runtime::sleep_until(executor, next, exited);
    if (!slept) co_return;
    if (!available) break;
    available = co_await check_quorum_available(context, services->membership, &services->metadata.quorum());
  }
  context->environment.log.info("ending the SQL process, whose jobs will resume from their last commit: {}",
                                available.error().message());
  supervisor->kill();
}

}  // namespace

std::string sql_address(const runtime::Endpoint& listener, const std::string& host) {
  const bool is_elsewhere = is_loopback_address(listener.host) && !is_loopback_address(host);
  return is_elsewhere ? fmt::format("{} on {}", listener.text(), host) : listener.text();
}

SqlService::SqlService(NodeContext& context, const Broker& broker, const ServiceSecurity& security)
    : context_(context),
      broker_(broker),
      access_control_(security.access_control),
      encryption_(security.encryption),
      supervisor_(std::make_unique<SqlSupervisor>(context.named("sql"), context.options.sql_launcher)) {}

SqlService::~SqlService() = default;

Task<Result<void>> SqlService::check() {
  const std::optional<EndpointOptions>& endpoints = context_.options.endpoints;
  if (!endpoints) co_return Result<void>();
  if (!context_.options.is_broker)
    co_return fail(ErrorCode::kInvalidArgument,
                   "weir.endpoints.listener requires the broker role; remove it from this controller");
  runtime::Executor& executor = context_.environment.executor;
  for (const MonoTime end = executor.now() + kEndpointPortWaitMax;;) {
    const Result<runtime::Endpoint> free = co_await context_.environment.network.probe(endpoints->listener.bind);
    if (free) co_return Result<void>();
    if (executor.now() >= end) co_return fail(free.error().within("weir.endpoints.listener"));
    WEIR_CO_CHECK(co_await runtime::sleep_until(executor, executor.now() + 100ms, context_.stop));
  }
}

Task<Result<void>> SqlService::serve() {
  const NodeOptions& options = context_.options;
  if (options.sql_launcher == nullptr) co_return Result<void>();
  // Once the catalog is shared, this node has objects to serve and jobs to take, also if its directory is empty.
  nodes_.start({.node = options.server.node_id, .address = address()}, options.static_config,
               [this] { supervisor_->request_start(); });
  nodes_.expect_snapshot(context_.declared_snapshot, context_.incarnation);
  co_await broker_.services().metadata.subscribe(nodes_);
  is_serving_ = true;
  supervisor_->start(broker_.services(), access_control_, nodes_,
                     {.requires_login = access_control_.requires_authentication(),
                      .broker = inter_broker_address(options),
                      .tls = options.to_brokers.tls,
                      .directory_id = broker_.services().logs.directories().front().id.text(),
                      .service_tls = encryption_.service_settings()});
  // The engine reports any other error of its directory.
  const Result<runtime::DirEntry> objects = co_await context_.environment.disk.stat(options.engine.dir + "/objects");
  if (options.endpoints || objects || objects.error().code() != ErrorCode::kNotFound) supervisor_->request_start();
  co_return Result<void>();
}

Task<Result<void>> SqlService::stop() {
  runtime::Executor& executor = context_.environment.executor;
  runtime::StopSource exited;
  runtime::TaskGroup watchdog(executor);
  if (std::exchange(is_serving_, false)) {
    broker_.services().metadata.unsubscribe(nodes_);
    watchdog.spawn(&kill_without_quorum, &context_, &broker_.services(), supervisor_.get(), exited.token());
  }
  co_await supervisor_->stop();
  exited.request_stop();
  (void)co_await watchdog.join();
  // Wait for the relays to send their final error before the listener closes the connections.
  const Deadline deadline = Deadline::at(executor.now() + kSessionsEndWaitMax);
  for (Result<void> woken; woken && sessions_ > 0;) woken = co_await session_ended_.wait(executor, deadline);
  co_return Result<void>();
}

std::string SqlService::address() const {
  const std::optional<runtime::Endpoint> listener = pg_service_ == nullptr ? std::nullopt : pg_service_->endpoint();
  return listener ? sql_address(*listener, address_for_clients(context_.options).host) : "";
}

std::unique_ptr<console::EngineReader> SqlService::engine_for(const auth::Caller& caller) {
  return std::make_unique<RemoteEngine>(*supervisor_, caller);
}

std::unique_ptr<console::SqlRoutes> SqlService::routes_for(const auth::Caller& caller) {
  return std::make_unique<HttpRelay>(*supervisor_, waiting_requests_, caller, !access_control_.requires_authentication());
}

Task<void> SqlService::serve_session(pgwire::Connection* connection, pgwire::SessionStart start) {
  ++sessions_;
  co_await relay_session(&context_.environment.executor, supervisor_.get(), connection, std::move(start));
  --sessions_;
  session_ended_.notify_all();
}

Task<void> SqlService::cancel(int32_t pid, int32_t secret) {
  const std::shared_ptr<SqlInstance> instance = supervisor_->current();
  if (instance == nullptr) co_return;
  (void)co_await instance->call(CancelSession{pid, secret}, Deadline::at(context_.environment.executor.now() + kCancelWaitMax));
}

Task<void> SqlService::refresh_engine_metrics() {
  const std::shared_ptr<SqlInstance> instance = supervisor_->current();
  Result<EngineMetrics> metrics = fail(ErrorCode::kUnavailable);
  if (instance != nullptr && instance->is_ready()) {
    const Deadline deadline = Deadline::at(context_.environment.executor.now() + kScrapeWaitMax);
    metrics = co_await instance->call(GetMetrics(), deadline);
  }
  if (metrics) {
    engine_metrics_ = std::move(*metrics);
    co_return;
  }
  for (engine::ObjectStatus& object : engine_metrics_.objects) {
    object.job.failure = metrics.error();
    const auto is_stop = [](const engine::Warning& warning) { return warning.error == engine::ObjectError::kStopped; };
    if ((object.has_job() || object.connector) && std::ranges::none_of(object.warning_objects, is_stop))
      object.warning_objects.emplace_back().error = engine::ObjectError::kStopped;
  }
}

Task<void> SqlService::add_metrics(std::string* text) {
  co_await refresh_engine_metrics();
  const SqlInstance* const instance = supervisor_->current().get();
  add_metric(*text, "weir_sql_process_up", "gauge",
             "1 while the SQL process runs and responds. It starts when SQL is first used.",
             instance != nullptr && instance->is_responsive() ? 1 : 0);
  add_metric(*text, "weir_sql_process_restarts_total", "counter", "Times the SQL process crashed, hung or was killed.",
             supervisor_->restarts());
  add_metric(*text, "weir_sql_process_cpu_seconds_total", "counter", "CPU time of the SQL process, across restarts.",
             supervisor_->cpu_seconds());
  add_metric(*text, "weir_sql_process_resident_memory_bytes", "gauge", "Resident memory of the SQL process.",
             instance == nullptr ? 0 : instance->stats().resident_bytes);
  add_engine_metrics(*text, engine_metrics_);
}

void SqlService::add_usage(console::NodeInfo& node_info) const {
  node_info.cpu_seconds += supervisor_->cpu_seconds();
  if (supervisor_->current() != nullptr) node_info.memory_bytes += supervisor_->current()->stats().resident_bytes;
}

}  // namespace weir::node
