// The SQL engine with the permissions of one caller. Unauthorized operations are denied, and objects that the caller cannot
// describe appear not to exist.
//
//   CallerEngine engine(host, &guard, caller);
//   auto rows = co_await engine.read({{.view = "sales"}});
//
// Owner: a PostgreSQL session or an HTTP request. It is cheap enough to construct for each request.
//
// Shard: runs on the EngineHost's caller shard.
//
// Errors: kTopicAuthorizationFailed, and the errors documented in EngineAccess.
#pragma once

#include <string>
#include <vector>

#include "weir/auth/access_control.h"
#include "weir/console/engine_access.h"
#include "weir/node/sql/engine_host.h"
#include "weir/node/sql/statement_guard.h"

namespace weir::node {

class CallerEngine final : public console::EngineAccess {
 public:
  // `host` and `guard` outlive the object and its calls. Everything is allowed without `guard` or without authentication,
  // except what is reserved for the node's owner.
  CallerEngine(EngineHost& host, StatementGuard* guard, auth::Caller caller)
      : host_(host),
        guard_(guard),
        caller_(requires_login() ? std::move(caller) : auth::Caller{.principal = {}, .host = {}, .is_owner = caller.is_owner}) {}
  // Acts as the process itself, with all permissions. Statements that change objects are written to `change_log`.
  explicit CallerEngine(EngineHost& host, Logger change_log = {})
      : host_(host), caller_(engine::internal_caller()), change_log_(change_log) {}

  std::unique_ptr<console::RegisteredStatement> register_statement(std::string_view sql, const runtime::Endpoint& client,
                                                                   const runtime::StopToken& gone) override;
  Task<Result<std::vector<engine::StatementResult>>> execute(std::string sql, engine::ExecuteOptions options) override;
  Task<Result<void>> compute(size_t bytes, FunctionRef<void()> work, runtime::StopToken gone) override;
  Task<Result<engine::FetchedRows>> open_cursor(std::string sql, bool prefers_log_order, Duration max_wait,
                                                std::shared_ptr<engine::Request> request) override;
  Task<Result<engine::FetchedRows>> fetch(uint64_t cursor, Duration max_wait) override;
  Task<void> close_cursor(uint64_t cursor) override;
  Task<Result<engine::StatementDescription>> describe(std::string sql, std::vector<columnar::Type> parameters,
                                                      std::shared_ptr<engine::Request> request) override;
  Task<Result<std::vector<engine::ObjectStatus>>> objects() override;
  Task<Result<engine::JobSummaries>> jobs() override;
  Task<std::vector<Result<engine::ViewRows>>> read(std::vector<engine::Engine::ReadQuery> queries) override;
  Task<Result<engine::DashboardRows>> read_dashboard(engine::DashboardQuery query, runtime::StopToken stop) override;
  Task<Result<uint64_t>> changed(uint64_t change, Duration within) override;
  Task<Result<std::vector<alert::Firing>>> firings(std::string alert, size_t limit, alert::FiringFilter filter) override;
  Task<Result<alert::Firing>> firing(uint64_t id) override;
  Task<Result<std::vector<engine::AlertPeriods>>> periods(engine::PeriodQuery query) override;

  // As in engine::Engine.
  Task<Result<std::shared_ptr<const engine::GenericPlan>>> plan(std::string sql, size_t parameters, engine::RequestPtr request);

 private:
  bool requires_login() const { return guard_ != nullptr && guard_->requires_login(); }
  Result<void> check_statement(std::string_view sql) const {
    return guard_ == nullptr ? Result<void>() : guard_->check_statement(sql);
  }

  EngineHost& host_;
  StatementGuard* guard_ = nullptr;
  const auth::Caller caller_;
  Logger change_log_;
};

}  // namespace weir::node
