// The engine as one caller reaches it: what he may not do is refused, and what he may not see does not exist.
//
//   CallerEngine engine(host, &guard, caller);
//   auto rows = co_await engine.read({{.view = "sales"}});      // errors: kTopicAuthorizationFailed, else as EngineAccess has
//   them
//
// Owner    a door, for a session or for one request; small enough to be made each time. Shard    that of the EngineHost.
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
  // `host` and `guard` outlive it and its calls. Without `guard`, or where no login is required, everything is allowed.
  CallerEngine(EngineHost& host, StatementGuard* guard, auth::Caller caller)
      : host_(host), guard_(guard), caller_(requires_login() ? std::move(caller) : engine::internal_caller()) {}
  // For the process itself: everything is allowed.
  explicit CallerEngine(EngineHost& host) : host_(host), caller_(engine::internal_caller()) {}

  bool is_ready() const override { return host_.is_ready(); }
  std::unique_ptr<console::ListedStatement> list_statement(std::string_view sql, const runtime::Endpoint& client,
                                                           const runtime::StopToken& gone) override;
  Task<Result<std::vector<engine::StatementResult>>> execute(std::string sql, engine::ExecuteOptions options) override;
  Task<Result<engine::FetchedRows>> ask(std::string sql, bool is_tidy, Duration patience,
                                        std::shared_ptr<engine::Request> request) override;
  Task<Result<engine::FetchedRows>> fetch(uint64_t cursor, Duration patience) override;
  Task<void> close_cursor(uint64_t cursor) override;
  Task<Result<engine::Described>> describe(std::string sql, std::vector<columnar::Type> parameters,
                                           std::shared_ptr<engine::Request> request) override;
  Task<Result<std::vector<engine::ObjectStatus>>> objects() override;
  Task<std::vector<Result<engine::ViewRows>>> read(std::vector<engine::Engine::ReadQuery> queries) override;
  Task<Result<uint64_t>> changed(uint64_t change, Duration within) override;
  Task<Result<std::vector<alert::Firing>>> firings(std::string alert, size_t limit) override;
  Task<Result<alert::Firing>> firing(uint64_t id) override;

 private:
  bool requires_login() const { return guard_ != nullptr && guard_->requires_login(); }
  Result<void> admit(std::string_view sql) const { return guard_ == nullptr ? Result<void>() : guard_->admit(sql); }

  EngineHost& host_;
  StatementGuard* guard_ = nullptr;
  const auth::Caller caller_;
};

}  // namespace weir::node
