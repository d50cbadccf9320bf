#include "weir/node/sql/engine_host.h"

#include "weir/runtime/task_group.h"
#include "weir/tls/dialer.h"

namespace weir::node {

namespace {
// Recovering many gigabytes of state takes longer. Callers then get an error that the engine is starting.
constexpr Duration kStartMax = 30s;
constexpr Duration kLockRetryPause = 20ms;
}  // namespace

struct EngineHost::Running {
  Running(runtime::Environment& env, engine::EngineOptions options, client::ClientOptions client)
      : to_brokers(env),
        cluster(to_brokers.environment(), std::move(client)),
        engine(env, cluster, std::move(options)),
        tasks(env.executor) {}

  static Task<void> run(Running* self) { (void)co_await self->engine.run(self->stopping.token()); }
  static Task<void> watch(Running* self) { co_await self->to_brokers.watch(self->stopping.token()); }

  tls::Dialer to_brokers;
  client::Cluster cluster;
  engine::Engine engine;
  std::optional<engine::ClusterMembership> membership;  // the last that was passed to the engine
  runtime::StopSource stopping;
  runtime::TaskGroup tasks;
};

EngineHost::EngineHost(runtime::Shard& caller_shard, runtime::Shard& engine_shard, runtime::Environment& environment,
                       Duration lock_wait)
    : caller_shard_(caller_shard), engine_shard_(engine_shard), environment_(environment), lock_wait_(lock_wait) {
  sessions_.set_start_time(wall_ms() * 1000);
}

// In a simulated crash, the calls in progress must return their permits before the engine is destroyed.
EngineHost::~EngineHost() {
  if (running_ != nullptr && &caller_shard_.executor() == &engine_shard_.executor()) engine_shard_.calls().abandon();
}

Task<Result<void>> EngineHost::start(engine::EngineOptions options, client::ClientOptions client,
                                     std::optional<tls::Settings> tls) {
  runtime::Executor& executor = caller_shard_.executor();
  session_memory_.raise_limit(options.budget_bytes == 0 ? UINT64_MAX
                                                        : options.budget_bytes / pgwire::kSessionMemoryBudgetDivisor);
  const MonoTime give_up = executor.now() + lock_wait_;
  Result<void> opened;
  for (;;) {
    opened = co_await runtime::call(caller_shard_, engine_shard_, [&] { return open(options, client, tls); });
    if (opened || opened.error().code() != ErrorCode::kLocked || executor.now() >= give_up) break;
    (void)co_await runtime::sleep_until(executor, executor.now() + kLockRetryPause);
  }
  if (opened) {
    engine_ = &running_->engine;
  } else {
    unavailable_ = opened.error().within("the SQL engine is unavailable");
  }
  has_started_.set();
  co_return opened;
}

Task<Result<engine::Engine*>> EngineHost::wait_for_engine(runtime::StopToken stop) {
  (void)co_await has_started_.wait(caller_shard_.executor(), Deadline::at(caller_shard_.executor().now() + kStartMax), stop);
  if (stop.stop_requested()) co_return fail(ErrorCode::kCancelled);
  if (engine_ == nullptr) co_return fail(unavailable_);
  co_return engine_;
}

Result<engine::Engine*> EngineHost::current_engine() const {
  if (engine_ == nullptr) return fail(unavailable_);
  return engine_;
}

Task<Result<void>> EngineHost::open(engine::EngineOptions options, client::ClientOptions client,
                                    std::optional<tls::Settings> tls) {
  client.identity = auth::bind_identity(environment_, std::move(client.identity));
  running_ = std::make_unique<Running>(environment_, std::move(options), std::move(client));
  if (tls) {
    const Result<void> secured = co_await running_->to_brokers.secure(std::move(*tls));
    if (!secured) co_await close();
    if (!secured) co_return secured;
  }
  Result<void> opened = co_await running_->engine.open();
  running_->tasks.spawn(&Running::run, running_.get());
  running_->tasks.spawn(&Running::watch, running_.get());
  if (!opened) co_await close();
  co_return opened;
}

Task<void> EngineHost::set_membership(engine::ClusterMembership membership) {
  co_await runtime::call(caller_shard_, engine_shard_, [this, &membership, engine = engine_] {
    if (engine == nullptr || running_->membership == membership) return;
    running_->membership = membership;
    engine->set_membership(std::move(membership));
  });
}

Task<Result<void>> EngineHost::compute(std::string user, size_t bytes, FunctionRef<void()> work, engine::RequestPtr request) {
  if (bytes <= pgwire::SessionScheduler::kInlineBytesMax) {
    work();
    co_return Result<void>();
  }
  co_return co_await call([&] {
    return long_texts_.offload(std::move(user), request == nullptr ? runtime::StopToken() : request->stop.token(), work);
  });
}

Task<void> EngineHost::stop() {
  if (engine_ == nullptr) co_return;
  engine_ = nullptr;
  unavailable_ = Error(ErrorCode::kUnavailable, "the node is stopping");
  co_await runtime::call(caller_shard_, engine_shard_, [&] { return close(); });
}

Task<void> EngineHost::close() {
  running_->stopping.request_stop();
  (void)co_await running_->tasks.join();
  co_await running_->cluster.shut_down();
  running_.reset();
}

}  // namespace weir::node
