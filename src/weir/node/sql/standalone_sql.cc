#include "weir/node/sql/standalone_sql.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "weir/console/local_sql_routes.h"
#include "weir/node/auth/allow_all.h"
#include "weir/node/http/http_service.h"
#include "weir/node/http/metric_aliases.h"
#include "weir/node/http/process_metrics.h"
#include "weir/node/sql/caller_engine.h"
#include "weir/node/sql/local_sessions.h"
#include "weir/node/sql/pg_service.h"
#include "weir/node/sql/view_metrics.h"
#include "weir/node/version.h"

namespace weir::node {
namespace {

// Serves metrics and health checks, and provides the console with process information and its backends.
class SqlPages final : public http::Handler, public console::NodeInfoSource, public console::UserBackendFactory {
 public:
  SqlPages(runtime::Environment& environment, const StandaloneSqlOptions& options, const runtime::Event& ready, EngineHost& host)
      : environment_(environment), options_(options), ready_(ready), host_(host), engine_(host, environment.log) {}

  Task<http::Response> handle(http::Request request) override {
    http::Response response;
    if (request.path() == "/metrics") {
      response.content_type = "text/plain; version=0.0.4; charset=utf-8";
      if (options_.process != nullptr) add_process_metrics(response.body, options_.process->stats());
      EngineMetrics metrics = co_await read_engine_metrics(&host_);
      add_engine_metrics(response.body, std::move(metrics));
      add_metric_aliases(response.body);
    } else if (request.path() == "/healthz") {
      response.body = "alive\n";
    } else if (request.path() == "/readyz") {
      response.status = ready_.is_set() ? 200 : 503;
      response.body = ready_.is_set() ? "ready\n" : "not serving\n";
    } else if (request.path() == "/") {
      response.body =
          fmt::format("weir {} ({}), views and alerts over the Kafka cluster at {}\n\n/views   lists views and alerts\n",
                      kVersion, built_commit(), kafka());
    } else {
      response.status = 404;
      response.body = "not found; /views lists views and alerts\n";
    }
    co_return response;
  }

  console::UserBackends backends_for(const auth::Caller& /*caller*/) override {
    return {.client = {.bootstrap = options_.bootstrap, .client_id = "weir-console"},
            .engine = std::make_unique<CallerEngine>(engine_),
            .sql = std::make_unique<console::LocalSqlRoutes>(environment_, engine_)};
  }

  console::NodeInfo node_info() const override {
    console::NodeInfo node_info{.version = std::string(kVersion),
                                .kafka = kafka(),
                                .mail = options_.engine.sender.smtp_url,
                                .directories = {options_.engine.dir}};
    if (options_.process == nullptr) return node_info;
    const ProcessStats stats = options_.process->stats();
    node_info.started = TimestampMs(stats.start_unix_seconds * 1000);
    node_info.cpu_seconds = stats.cpu_seconds;
    node_info.cores = stats.cores;
    node_info.memory_bytes = stats.resident_bytes;
    return node_info;
  }

 private:
  std::string kafka() const {
    std::string addresses;
    for (const runtime::Endpoint& broker : options_.bootstrap) addresses += (addresses.empty() ? "" : ", ") + broker.text();
    return addresses;
  }

  runtime::Environment& environment_;
  const StandaloneSqlOptions& options_;
  const runtime::Event& ready_;
  EngineHost& host_;
  CallerEngine engine_;
};

}  // namespace

StandaloneSql::StandaloneSql(runtime::Environment environment, StandaloneSqlOptions options)
    : environment_(environment), options_(std::move(options)) {}

Task<Result<void>> StandaloneSql::run(runtime::StopToken stop) {
  const EngineShards& shards = options_.shards;
  runtime::Event ready;
  EngineHost host(*shards.here, *shards.there, *shards.environment);
  CallerEngine engine(host);
  SqlPages pages(environment_, options_, ready, host);
  const AllowAll access_control;
  HttpService http_service(
      environment_,
      {.access_control = access_control, .backends = pages, .node_info = pages, .fallback = pages, .proxy = options_.http.proxy});
  LocalSessions sessions(environment_, host, nullptr);
  PgService pg_service(environment_, options_.postgres, sessions);
  Result<void> outcome = co_await http_service.listen(options_.http);
  if (outcome) {
    http_service.serve();
    outcome = co_await host.start(options_.engine, {.bootstrap = options_.bootstrap, .client_id = "weir-sql"});
  }
  if (outcome) {
    const auto made = co_await engine.execute(options_.sql, {.unit = options_.unit});
    if (!made) outcome = fail(made.error());
  }
  if (outcome) outcome = co_await pg_service.open();
  if (outcome) {
    (void)co_await pg_service.serve();
    ready.set();
    const auto sql = pg_service.endpoint();
    environment_.log.info("serving the views of {} at http://{}{}", options_.unit, http_service.local().text(),
                          sql ? ", SQL at " + sql->text() : "");
    runtime::WaitQueue never;
    while (!stop.stop_requested()) (void)co_await never.wait(environment_.executor, Deadline::never(), stop);
    environment_.log.info("stopping");
  }
  (void)co_await pg_service.stop();
  co_await http_service.stop();
  co_await host.stop();
  co_return outcome;
}

}  // namespace weir::node
