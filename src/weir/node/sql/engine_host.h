// Runs the SQL engine on its own shard, so that an expensive query does not delay sessions or their cancellation.
//
// Owner: the SQL process of a node, or `weir sql run`.
//
// Shard: runs on `caller_shard`. The engine and its clients are created, used and destroyed on `engine_shard`.
#pragma once

#include <memory>

#include "weir/client/cluster.h"
#include "weir/engine/engine.h"
#include "weir/engine/session_registry.h"
#include "weir/pgwire/session_memory.h"
#include "weir/pgwire/session_scheduler.h"
#include "weir/runtime/event.h"
#include "weir/runtime/shard.h"
#include "weir/tls/settings.h"

namespace weir::node {

// A node becomes ready before its views are recovered, so calls may arrive during start(). Such calls wait until startup
// completes. Calls are made through CallerEngine.
class EngineHost {
 public:
  // The arguments outlive the host. `environment` belongs to `engine_shard`. start() waits up to `lock_wait` for another process
  // to release the engine's directory.
  EngineHost(runtime::Shard& caller_shard, runtime::Shard& engine_shard, runtime::Environment& environment,
             Duration lock_wait = 0s);
  ~EngineHost();

  // Opens the engine on the cluster that `client` and `tls` describe. Propagates errors from Engine::open() and Dialer::secure().
  // If startup fails, every later call returns the same error.
  Task<Result<void>> start(engine::EngineOptions options, client::ClientOptions client, std::optional<tls::Settings> tls = {});
  // Makes a round trip to the engine's shard even without an engine.
  Task<void> set_membership(engine::ClusterMembership membership);
  // Makes all state durable. Safe to call even if start() was never called. No other call may be in progress.
  Task<void> stop();

  // wait_for_engine() waits for the engine to start; current_engine() does not. Errors: the reason that the engine is
  // unavailable; kCancelled.
  Task<Result<engine::Engine*>> wait_for_engine(runtime::StopToken stop = {});
  Result<engine::Engine*> current_engine() const;
  // Runs `fn`, which may use the engine, on its shard.
  template <typename Fn>
  auto call(Fn fn) {
    return runtime::call(caller_shard_, engine_shard_, std::move(fn));
  }
  // Runs `work`, whose time is proportional to `bytes`. If they are many, it runs on another thread. `request` may be null.
  // Errors: kCancelled.
  Task<Result<void>> compute(std::string user, size_t bytes, FunctionRef<void()> work, engine::RequestPtr request);
  // The sessions connected to the engine. Unlike the engine, the registry belongs to `caller_shard`.
  engine::SessionRegistry& sessions() { return sessions_; }
  FairMemory& session_memory() { return session_memory_; }
  runtime::Shard& engine_shard() { return engine_shard_; }
  int64_t wall_ms() const { return environment_.clock.wall_ms(); }
  // A deadline on the engine's clock.
  Deadline deadline_in(Duration within) const { return Deadline::at(environment_.executor.now() + within); }

 private:
  struct Running;
  // These run on `engine_shard`.
  Task<Result<void>> open(engine::EngineOptions options, client::ClientOptions client, std::optional<tls::Settings> tls);
  Task<void> close();

  runtime::Shard& caller_shard_;
  runtime::Shard& engine_shard_;
  runtime::Environment& environment_;
  const Duration lock_wait_;
  engine::SessionRegistry sessions_;
  FairMemory session_memory_{pgwire::kSessionMemoryMin, pgwire::kSessionMemoryUserPercent};
  pgwire::SessionScheduler long_texts_{environment_};  // on `engine_shard`
  std::unique_ptr<Running> running_;
  engine::Engine* engine_ = nullptr;  // null unless the engine is running
  runtime::Event has_started_;        // also set when startup fails
  Error unavailable_{ErrorCode::kUnavailable, "the SQL engine is starting"};
};

}  // namespace weir::node
