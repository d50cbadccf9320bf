// PostgreSQL sessions in the process that runs the engine.
//
// Owner: ChildService, or `weir sql run`.
//
// Shard: runs on the EngineHost's caller shard.
#pragma once

#include "weir/node/sql/engine_host.h"
#include "weir/pgwire/server_context.h"
#include "weir/pgwire/session_scheduler.h"

namespace weir::node {

class StatementGuard;

class LocalSessions final : public pgwire::SessionRunner {
 public:
  // Without `guard`, every session has all permissions. All arguments outlive the sessions.
  LocalSessions(runtime::Environment& environment, EngineHost& host, StatementGuard* guard)
      : environment_(environment), host_(host), guard_(guard) {}

  Task<void> serve_session(pgwire::Connection* connection, pgwire::SessionStart start) override;
  Task<void> cancel(int32_t pid, int32_t secret) override;

 private:
  runtime::Environment& environment_;
  EngineHost& host_;
  StatementGuard* guard_;
  pgwire::SessionScheduler scheduler_{environment_};
};

}  // namespace weir::node
