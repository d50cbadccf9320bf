// The engine on a shard of its own: a heavy query must not hold up sessions and their cancellation.
//
// Owner    the SQL process of a node, or `weir sql run`. Shard    `here`; all that is inside is made, touched and destroyed on
// `there`.
#pragma once

#include <memory>
#include <set>

#include "weir/client/cluster.h"
#include "weir/engine/engine.h"
#include "weir/engine/session_registry.h"
#include "weir/runtime/event.h"
#include "weir/runtime/shard.h"
#include "weir/tls/settings.h"

namespace weir::node {

using runtime::Task;

// Calls may come before start() has ended: they wait for it, since a node is ready before its views are. CallerEngine makes them.
class EngineHost {
 public:
  // What is referred to outlives the host; `environment` is that of `there`. start() waits up to `lock_wait` for
  // another process to release the engine's directory.
  EngineHost(runtime::Shard& here, runtime::Shard& there, runtime::Environment& environment, Duration lock_wait = 0s);
  ~EngineHost();

  // Opens the engine, which reads and writes the cluster of `client`, over TLS as `tls` says. Errors: those of Engine::open and
  // of Dialer::secure; then every call ends with it.
  Task<Result<void>> start(engine::EngineOptions options, client::ClientOptions client, std::optional<tls::Settings> tls = {});
  // Nodes that are registered with the cluster now (engine/cluster_membership.h). Passes through the engine's shard even without
  // an engine.
  Task<void> set_nodes(std::set<BrokerId> nodes);
  // Everything is durable after it. May be called when nothing was started; no call may be under way.
  Task<void> stop();

  bool is_ready() const { return engine_ != nullptr; }
  // The engine, once it has started, or as it is now. Errors: why there is none; kCancelled.
  Task<Result<engine::Engine*>> started(runtime::StopToken stop = {});
  Result<engine::Engine*> now() const;
  // Runs `fn`, which may use the engine, on its shard.
  template <typename Fn>
  auto call(Fn fn) {
    return runtime::call(here_, there_, std::move(fn));
  }
  // The clients of the engine. Unlike the engine, it belongs to `here`.
  engine::SessionRegistry& sessions() { return sessions_; }
  runtime::Shard& engine_shard() { return there_; }
  int64_t wall_ms() const { return environment_.clock.wall_ms(); }
  // As the engine counts time.
  Deadline deadline_in(Duration within) const { return Deadline::at(environment_.executor.now() + within); }

 private:
  struct Running;
  // On `there`.
  Task<Result<void>> open(engine::EngineOptions options, client::ClientOptions client, std::optional<tls::Settings> tls);
  Task<void> close();

  runtime::Shard& here_;
  runtime::Shard& there_;
  runtime::Environment& environment_;
  const Duration lock_wait_;
  engine::SessionRegistry sessions_;
  std::unique_ptr<Running> running_;
  engine::Engine* engine_ = nullptr;  // while it serves
  runtime::Event has_started_;        // or will not
  Error unavailable_{ErrorCode::kUnavailable, "the SQL engine is starting"};
};

}  // namespace weir::node
