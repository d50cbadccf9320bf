#include "weir/node/sql/local_sessions.h"

#include "weir/node/sql/caller_engine.h"
#include "weir/node/sql/cancel_link.h"
#include "weir/pgwire/session.h"

namespace weir::node {
namespace {

// The engine, for one session.
class EngineBackend final : public pgwire::Backend {
 public:
  EngineBackend(EngineHost& host, CallerEngine engine) : host_(host), engine_(std::move(engine)) {}

  Task<Result<std::vector<engine::StatementResult>>> execute(std::string sql, pgwire::CallContext call_context) override {
    WEIR_CO_CHECK(co_await host_.wait_for_engine(call_context.stop));
    CancelLink link(host_.engine_shard(), call_context.request, call_context.stop);
    co_return co_await engine_.execute(std::move(sql), {.request = call_context.request});
  }
  Task<Result<engine::FetchedRows>> query(std::string sql, Duration max_wait, pgwire::CallContext call_context) override {
    WEIR_CO_CHECK(co_await host_.wait_for_engine(call_context.stop));
    CancelLink link(host_.engine_shard(), call_context.request, call_context.stop);
    co_return co_await engine_.open_cursor(std::move(sql), true, max_wait, call_context.request);
  }
  Task<Result<engine::GenericPlanPtr>> plan(std::string sql, size_t parameters, pgwire::CallContext call_context) override {
    CancelLink link(host_.engine_shard(), call_context.request, call_context.stop);
    co_return co_await engine_.plan(std::move(sql), parameters, call_context.request);
  }
  bool is_current(const engine::GenericPlan& plan) const override {
    const Result<engine::Engine*> engine = host_.current_engine();
    return engine && (*engine)->is_current(plan);
  }
  Task<Result<engine::DirectRead::Pin>> pin(engine::GenericPlanPtr plan, runtime::StopToken stop) override {
    WEIR_CO_CHECK(host_.current_engine());
    const auto request = std::make_shared<engine::Request>();
    CancelLink link(host_.engine_shard(), request, stop);
    co_return co_await host_.call([&] { return plan->read->pin(request->stop.token()); });
  }
  Task<Result<void>> authorize(engine::RequestPtr request) override {
    WEIR_CO_TRY(engine::Engine* const engine, host_.current_engine());
    co_return co_await host_.call([&] { return engine->authorize(std::move(request)); });
  }
  Task<Result<engine::FetchedRows>> fetch(uint64_t cursor) override { co_return co_await engine_.fetch(cursor, Duration::max()); }
  Task<void> close_cursor(uint64_t cursor) override { co_await engine_.close_cursor(cursor); }
  Task<Result<engine::StatementDescription>> describe(std::string sql, std::vector<columnar::Type> parameters,
                                                      pgwire::CallContext call_context) override {
    CancelLink link(host_.engine_shard(), call_context.request, call_context.stop);
    co_return co_await engine_.describe(std::move(sql), std::move(parameters), call_context.request);
  }

 private:
  EngineHost& host_;
  CallerEngine engine_;
};

}  // namespace

Task<void> LocalSessions::serve_session(pgwire::Connection* connection, pgwire::SessionStart start) {
  auto backend = std::make_unique<EngineBackend>(host_, CallerEngine(host_, guard_, start.caller));
  connection->limit_memory({&host_.session_memory(), start.pool_user()});
  pgwire::Session session(environment_, *connection, std::move(start), std::move(backend), host_.sessions(), scheduler_);
  co_await session.serve();
}

Task<void> LocalSessions::cancel(int32_t pid, int32_t secret) {
  host_.sessions().cancel(pid, secret);
  co_return;
}

}  // namespace weir::node
