#include "weir/node/sql/standalone_sql.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "weir/base/sql_state.h"
#include "weir/console/stored_state.h"
#include "weir/node/auth/allow_all.h"
#include "weir/node/http/http_service.h"
#include "weir/node/http/process_metrics.h"
#include "weir/node/sql/caller_engine.h"
#include "weir/node/sql/endpoint_listener.h"
#include "weir/node/sql/local_sessions.h"
#include "weir/node/sql/member_name.h"
#include "weir/node/sql/pg_service.h"
#include "weir/node/sql/process_routes.h"
#include "weir/node/sql/view_metrics.h"
#include "weir/node/version.h"
#include "weir/runtime/task_group.h"

namespace weir::node {
namespace {

constexpr Duration kGroupLoadWaitMax = 15s;  // before the process serves without its file
constexpr Duration kGroupLoadRetryInterval = 1s;

// Serves metrics and health checks, and provides the console with process information and its backends.
class SqlPages final : public http::Handler, public console::NodeInfoSource, public console::UserBackendFactory {
 public:
  SqlPages(runtime::Environment& environment, const StandaloneSqlOptions& options, const runtime::Event& ready, EngineHost& host,
           EndpointListener& endpoints)
      : environment_(environment),
        options_(options),
        ready_(ready),
        host_(host),
        endpoints_(endpoints),
        engine_(host, environment.log) {}

  Task<http::Response> handle(http::Request request) override {
    http::Response response;
    if (request.path() == "/metrics") {
      response.content_type = "text/plain; version=0.0.4; charset=utf-8";
      if (options_.process != nullptr) add_process_metrics(response.body, options_.process->stats());
      EngineMetrics metrics = co_await read_engine_metrics(&host_);
      metrics.endpoints = endpoints_.metrics();
      add_engine_metrics(response.body, std::move(metrics));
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

  console::UserBackends backends_for(const auth::Caller& caller) override {
    return {.client = {.bootstrap = options_.bootstrap, .client_id = "weir-console"},
            .engine = std::make_unique<CallerEngine>(engine_),
            .sql = std::make_unique<SqlProcessRoutes>(environment_, engine_, endpoints_, caller)};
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
  EndpointListener& endpoints_;
  CallerEngine engine_;
};

// Loads the file of a process in a group, which takes over jobs meanwhile.
struct GroupLoad {
  // Whether the error is not caused by the statements.
  static bool is_transient(const Error& error) {
    if (error.sql_state() == SqlState::kObjectNotInPrerequisiteState) return true;
    return error.code() != ErrorCode::kInvalidArgument && error.code() != ErrorCode::kUnsupportedFeature &&
           error.code() != ErrorCode::kTopicAuthorizationFailed;
  }

  static void log_changes(runtime::Environment& environment, const std::vector<engine::ObjectChange>& changes) {
    using Action = engine::ObjectChange::Action;
    for (const engine::ObjectChange& change : changes) {
      if (change.action == Action::kDropped || change.action == Action::kRebuilt)
        environment.log.warning("{} {} \"{}\"", name_of(change.action), name_of(change.kind), change.name);
    }
  }

  static Task<void> run(GroupLoad* self) {
    runtime::Environment& environment = self->environment;
    const StandaloneSqlOptions& options = self->options;
    for (ErrorCode last_error = ErrorCode::kNone;;) {
      const auto made = co_await self->engine.execute(options.sql, {.unit = options.unit, .skips_known_version = true});
      if (made && self->attempted.is_set()) environment.log.info("loaded {}", options.unit);
      if (made && !made->empty()) log_changes(environment, made->back().changes);
      if (made || self->stop.stop_requested()) break;
      if (!is_transient(made.error())) {
        if (self->attempted.is_set()) environment.log.error("cannot load {}: {}", options.unit, made.error().describe());
        self->outcome = fail(made.error());
        break;
      }
      if (made.error().code() != last_error)
        environment.log.warning("cannot load {} now; will retry: {}", options.unit, made.error().describe());
      last_error = made.error().code();
      self->attempted.set();
      const MonoTime retry_at = environment.executor.now() + kGroupLoadRetryInterval;
      if (!co_await runtime::sleep_until(environment.executor, retry_at, self->stop.token())) break;
    }
    self->attempted.set();
  }

  runtime::Environment& environment;
  const StandaloneSqlOptions& options;
  CallerEngine& engine;
  runtime::Event attempted = {};
  runtime::StopSource stop = {};
  Result<void> outcome = {};
};

}  // namespace

Task<Result<void>> run_standalone_sql(runtime::Environment environment, StandaloneSqlOptions options, runtime::StopToken stop) {
  const EngineShards& shards = options.shards;
  const std::string& group = options.engine.group;
  if (!group.empty() && options.engine.member.empty()) {
    WEIR_CO_TRY(options.engine.member, co_await default_member_name(&environment, options.engine.dir, options.host_name));
  }
  options.engine.publisher = "group-" + group;
  if (group.empty()) {
    // The engine reports a directory that cannot be used.
    const Result<std::string> name = co_await default_member_name(&environment, options.engine.dir, options.host_name);
    options.engine.publisher = name.value_or("");
  }
  options.engine.directory_id = options.host_name + ":" + options.engine.dir;
  runtime::Event ready;
  EngineHost host(*shards.here, *shards.there, *shards.environment);
  CallerEngine engine(host);
  EndpointListener endpoints(environment, shards, host, nullptr, options.process, options.endpoints);
  SqlPages pages(environment, options, ready, host, endpoints);
  const AllowAll access_control;
  console::FileState state(environment, options.engine.dir + "/console.json");
  AccessTokenFile token_file(environment, options.token, options.engine.dir);
  WEIR_CO_CHECK(co_await token_file.open());
  HttpServiceOptions http_options{access_control, pages, pages, pages, state, options.engine.dir + "/history"};
  http_options.proxy = options.http.proxy;
  http_options.limits = options.http.limits;
  http_options.token = token_file.token();
  HttpService http_service(environment, http_options);
  LocalSessions sessions(environment, host, nullptr);
  PgService pg_service(environment, options.postgres, sessions, token_file);
  Result<void> outcome = co_await http_service.listen(options.http);
  if (outcome) {
    http_service.serve();
    outcome = co_await host.start(options.engine, {.bootstrap = options.bootstrap, .client_id = "weir-sql"});
  }
  GroupLoad load{environment, options, engine};
  runtime::TaskGroup loading(environment.executor);
  if (outcome && !group.empty()) {
    environment.log.info("joining group {} as member {}", group, options.engine.member);
    loading.spawn(&GroupLoad::run, &load);
    (void)co_await load.attempted.wait(environment.executor, Deadline::at(environment.executor.now() + kGroupLoadWaitMax), stop);
    load.attempted.set();
    outcome = load.outcome;
  } else if (outcome) {
    const auto made = co_await engine.execute(options.sql, {.unit = options.unit});
    if (!made) outcome = fail(made.error());
  }
  if (outcome) outcome = co_await endpoints.open(options.endpoint_tls);
  if (outcome) outcome = co_await pg_service.open();
  if (outcome) {
    (void)co_await pg_service.serve();
    if (token_file.token() != nullptr)
      environment.log.info("{}", token_file.announcement(console_link_of(options.http, http_service.local().port, "localhost")));
    ready.set();
    const auto sql = pg_service.endpoint();
    environment.log.info("serving the views of {} at http://{}{}", options.unit, http_service.local().text(),
                         sql ? ", SQL at " + sql->text() : "");
    runtime::WaitQueue never;
    while (!stop.stop_requested()) (void)co_await never.wait(environment.executor, Deadline::never(), stop);
    environment.log.info("stopping");
  }
  (void)co_await pg_service.stop();
  co_await http_service.stop();
  co_await endpoints.stop();
  load.stop.request_stop();
  (void)co_await loading.join();
  co_await host.stop();
  co_return outcome;
}

}  // namespace weir::node
