#include "weir/node/sql/sql_child.h"

#include "weir/node/sql/broker_client.h"
#include "weir/node/sql/child_service.h"
#include "weir/node/sql/endpoint_listener.h"
#include "weir/node/sql/sql_instance.h"
#include "weir/node/sql/state_disk.h"
#include "weir/node/sql/statement_guard.h"

namespace weir::node {
namespace {

// The SQL process of a killed broker holds the lock until the kernel has freed its memory.
constexpr Duration kStateLockWaitMax = 20s;
// Recovery of a large state may have long steps. Until it ends, and at most this long, heartbeats skip the engine's shard.
constexpr Duration kUnwatchedRecoveryMax = 10min;
constexpr Duration kEndpointRetryInterval = 1s;

runtime::Environment with_disk(const runtime::Environment& base, runtime::Disk& disk) {
  return {base.executor, base.clock, base.random, base.network, disk, base.offload, base.log};
}

class SqlChild {
 public:
  SqlChild(runtime::Environment& environment, const SqlChildOptions& options, const ChildStart& start)
      : environment_(environment),
        options_(options),
        start_(start),
        broker_calls_(environment.executor, *options.link),
        guard_(environment.executor, broker_calls_, start),
        state_disk_(*options.shards.environment, options.engine.dir, options.disk_reserve_bytes),
        engine_environment_(with_disk(*options.shards.environment, state_disk_)),
        broker_(engine_environment_, *options.engine_link, start.broker),
        host_(*options.shards.here, *options.shards.there, engine_environment_, kStateLockWaitMax),
        endpoints_(environment, options.shards, host_, &guard_, options.process, options.endpoints),
        service_(environment, host_, guard_, engine_started_, endpoints_),
        streams_(environment.executor),
        tasks_(environment.executor) {}

  Task<void> run(runtime::Stream* control) {
    tasks_.spawn(&SqlChild::start_engine, this);
    tasks_.spawn(&SqlChild::accept_streams, this);
    streams_.spawn(&SqlChild::open_endpoints, this);
    (void)co_await serve_heartbeats(control);
    stopping_.request_stop();
    (void)co_await streams_.join();
    co_await endpoints_.stop();
    (void)co_await engine_started_.wait(environment_.executor);
    co_await host_.stop();
    co_await host_.call([this] { return broker_.close(); });
    options_.link->close();
    (void)co_await tasks_.join();
  }

 private:
  static Task<void> start_engine(SqlChild* self) {
    engine::EngineOptions options = self->options_.engine;
    options.membership = self->start_.membership;
    options.directory_id = self->start_.directory_id;
    options.crashed = self->start_.crashed;
    options.workers.work_time_max = SqlInstance::kMissedHeartbeatsMax * SqlInstance::kHeartbeatInterval;
    if (self->start_.requires_login) options.authorizer = &self->broker_;
    client::ClientOptions client = self->broker_.client_options();
    client.identity = self->options_.identity;
    const Result<void> started = co_await self->host_.start(std::move(options), std::move(client), self->start_.tls);
    if (!started)
      self->environment_.log.error("cannot start the SQL engine; views and alerts are unavailable: {}",
                                   started.error().describe());
    self->engine_started_.set();
  }

  static Task<void> open_endpoints(SqlChild* self) {
    runtime::Executor& executor = self->environment_.executor;
    const runtime::StopToken stop = self->stopping_.token();
    for (bool has_failed = false; !stop.stop_requested(); has_failed = true) {
      const Result<void> opened = co_await self->endpoints_.open(self->start_.service_tls);
      if (opened) break;
      if (!has_failed)
        self->environment_.log.error("cannot open weir.endpoints.listener; will retry: {}", opened.error().describe());
      (void)co_await runtime::sleep_until(executor, executor.now() + kEndpointRetryInterval, stop);
    }
  }

  static Task<void> accept_streams(SqlChild* self) {
    for (;;) {
      std::unique_ptr<runtime::Stream> stream = co_await accept_stream(&self->environment_.executor, self->options_.link);
      if (stream == nullptr) co_return;
      if (self->stopping_.stop_requested()) continue;
      self->streams_.spawn(&ChildService::serve_stream, &self->service_, std::move(stream), self->stopping_.token());
    }
  }

  // Returns when the control stream ends.
  Task<Result<void>> serve_heartbeats(runtime::Stream* control) {
    const MonoTime recovery_end = environment_.executor.now() + kUnwatchedRecoveryMax;
    for (;;) {
      WEIR_CO_TRY(Heartbeat heartbeat, co_await receive_message<Heartbeat>(control));
      const bool is_recovering = !engine_started_.is_set() && environment_.executor.now() < recovery_end;
      if (!is_recovering) co_await host_.set_membership(std::move(heartbeat.membership));
      WEIR_CO_CHECK(co_await send_message(control, options_.process == nullptr ? ProcessStats() : options_.process->stats()));
    }
  }

  runtime::Environment& environment_;
  const SqlChildOptions& options_;
  const ChildStart& start_;
  CallPool broker_calls_;
  StatementGuard guard_;
  // These three are used on the engine's shard only.
  StateDisk state_disk_;
  runtime::Environment engine_environment_;
  BrokerClient broker_;
  EngineHost host_;
  runtime::Event engine_started_;
  EndpointListener endpoints_;
  ChildService service_;
  runtime::StopSource stopping_;
  runtime::TaskGroup streams_;
  runtime::TaskGroup tasks_;
};

}  // namespace

Task<Result<void>> run_sql_child(runtime::Environment environment, SqlChildOptions options) {
  const std::unique_ptr<runtime::Stream> control = co_await accept_stream(&environment.executor, options.link);
  if (control == nullptr) co_return fail(ErrorCode::kConnectionClosed);
  WEIR_CO_TRY(const ChildStart start, co_await receive_message<ChildStart>(control.get()));
  SqlChild child(environment, options, start);
  co_await child.run(control.get());
  co_return Result<void>();
}

}  // namespace weir::node
