#include "weir/node/sql/caller_engine.h"

#include <fmt/format.h>

#include "weir/node/sql/cancel_link.h"
#include "weir/sql/masked_sql.h"

namespace weir::node {
namespace {

class HttpStatement final : public console::RegisteredStatement, private engine::SignalTarget {
 public:
  HttpStatement(EngineHost& host, sql::SessionActivity activity, std::string_view sql, const runtime::StopToken& gone)
      : registry_(host.sessions()), entry_(registry_, std::move(activity), std::nullopt, *this) {
    entry_.begin_statement(sql, entry_.activity().backend_start_us);
    request_ = entry_.new_request();
    link_.emplace(host.engine_shard(), request_, gone);
  }
  engine::RequestPtr request() const override { return request_; }
  void complete() override { registry_.deliver(request_->session.effects); }

 private:
  void on_signal(sql::SessionSignal) override { link_->cancel(); }

  engine::SessionRegistry& registry_;
  engine::SessionRegistry::Entry entry_;
  engine::RequestPtr request_;
  std::optional<CancelLink> link_;
};

}  // namespace

std::unique_ptr<console::RegisteredStatement> CallerEngine::register_statement(std::string_view sql,
                                                                               const runtime::Endpoint& client,
                                                                               const runtime::StopToken& gone) {
  sql::SessionActivity activity{.user = caller_.principal.is_anonymous() ? "weir" : caller_.principal.name,
                                .is_node_owner = caller_.is_owner,
                                .application_name = "HTTP",
                                .client_address = client.port == 0 ? "" : client.host,
                                .client_port = client.port == 0 ? -1 : client.port,
                                .backend_start_us = host_.wall_ms() * 1000};
  return std::make_unique<HttpStatement>(host_, std::move(activity), sql, gone);
}

Task<Result<std::vector<engine::StatementResult>>> CallerEngine::execute(std::string sql, engine::ExecuteOptions options) {
  WEIR_CO_CHECK(check_statement(sql));
  bool is_ddl = false;
  std::string masked;
  const auto inspect = [&] {
    is_ddl = sql::is_ddl(sql);
    if (is_ddl || requires_login()) masked = sql::masked_sql(sql);
  };
  if (guard_ == nullptr || requires_login())
    WEIR_CO_CHECK(co_await host_.compute(caller_.principal.text(), sql.size(), inspect, options.request));
  WEIR_CO_TRY(engine::Engine* const engine, co_await host_.wait_for_engine());
  if (!requires_login()) {
    const std::string change = options.dry_run ? "" : masked;
    auto done = co_await host_.call([&] { return engine->execute(std::move(sql), std::move(options), caller_); });
    if (!change.empty()) change_log_.info("SQL {}: {}", change, done ? "done" : "failed");
    co_return done;
  }
  // SQL with a unit replaces the unit's objects, even if it defines none.
  const bool is_change = !options.dry_run && (!options.unit.empty() || is_ddl);
  const std::string unit = options.unit.empty() ? "" : fmt::format("unit {}: ", options.unit);
  const std::string audit_text = (options.dry_run ? "dry run: " : "") + unit + masked;
  if (is_change) WEIR_CO_CHECK(co_await guard_->begin_change(caller_, audit_text));
  auto done = co_await host_.call([&] { return engine->execute(std::move(sql), std::move(options), caller_); });
  const bool is_denied = !done && done.error().code() == ErrorCode::kTopicAuthorizationFailed;
  if (is_denied || is_change) {
    const std::string_view failed = done ? std::string_view() : name_of(done.error().code());
    co_await guard_->end_change(caller_, audit_text, std::string(is_denied ? "refused" : failed));
  }
  co_return done;
}

Task<Result<void>> CallerEngine::compute(size_t bytes, FunctionRef<void()> work, runtime::StopToken gone) {
  const auto request = std::make_shared<engine::Request>();
  const CancelLink link(host_.engine_shard(), request, gone);
  co_return co_await host_.compute(caller_.principal.text(), bytes, work, request);
}

Task<Result<engine::FetchedRows>> CallerEngine::open_cursor(std::string sql, bool prefers_log_order, Duration max_wait,
                                                            engine::RequestPtr request) {
  WEIR_CO_CHECK(check_statement(sql));
  WEIR_CO_TRY(engine::Engine* const engine, co_await host_.wait_for_engine());
  co_return co_await host_.call(
      [&] { return engine->open_cursor(std::move(sql), prefers_log_order, max_wait, caller_, std::move(request)); });
}

Task<Result<engine::FetchedRows>> CallerEngine::fetch(uint64_t cursor, Duration max_wait) {
  WEIR_CO_TRY(engine::Engine* const engine, host_.current_engine());
  co_return co_await host_.call([&] { return engine->fetch(cursor, max_wait); });
}

Task<void> CallerEngine::close_cursor(uint64_t cursor) {
  const Result<engine::Engine*> engine = host_.current_engine();
  if (!engine) co_return;  // a stopped engine has closed all cursors
  co_await host_.call([&] { return (*engine)->close_cursor(cursor); });
}

Task<Result<engine::StatementDescription>> CallerEngine::describe(std::string sql, std::vector<columnar::Type> parameters,
                                                                  engine::RequestPtr request) {
  WEIR_CO_CHECK(check_statement(sql));
  WEIR_CO_TRY(engine::Engine* const engine, co_await host_.wait_for_engine());
  co_return co_await host_.call(
      [&] { return engine->describe(std::move(sql), std::move(parameters), caller_, std::move(request)); });
}

Task<Result<std::shared_ptr<const engine::GenericPlan>>> CallerEngine::plan(std::string sql, size_t parameters,
                                                                            engine::RequestPtr request) {
  WEIR_CO_CHECK(check_statement(sql));
  WEIR_CO_TRY(engine::Engine* const engine, host_.current_engine());
  request->caller = caller_;
  co_return co_await host_.call([&] { return engine->plan(std::move(sql), parameters, std::move(request)); });
}

Task<Result<std::vector<engine::ObjectStatus>>> CallerEngine::objects() {
  WEIR_CO_TRY(engine::Engine* const engine, co_await host_.wait_for_engine());
  co_return co_await host_.call([&] { return engine->objects_for(caller_); });
}

Task<Result<engine::JobSummaries>> CallerEngine::jobs() {
  WEIR_CO_TRY(engine::Engine* const engine, co_await host_.wait_for_engine());
  co_return co_await host_.call([&] { return engine->jobs_for(caller_); });
}

Task<std::vector<Result<engine::ViewRows>>> CallerEngine::read(std::vector<engine::Engine::ReadQuery> queries) {
  const Result<engine::Engine*> engine = co_await host_.wait_for_engine();
  if (!engine) co_return std::vector<Result<engine::ViewRows>>(queries.size(), fail(engine.error()));
  co_return co_await host_.call([&] { return (*engine)->read_all(std::move(queries), caller_); });
}

Task<Result<engine::DashboardRows>> CallerEngine::read_dashboard(engine::DashboardQuery query, runtime::StopToken stop) {
  if (!query.draft.empty()) WEIR_CO_CHECK(check_statement(query.draft));
  WEIR_CO_TRY(engine::Engine* const engine, co_await host_.wait_for_engine());
  const auto request = std::make_shared<engine::Request>();
  const CancelLink link(host_.engine_shard(), request, stop);
  co_return co_await host_.call([&] { return engine->read_dashboard(std::move(query), caller_, request->stop.token()); });
}

Task<Result<uint64_t>> CallerEngine::changed(uint64_t change, Duration within) {
  WEIR_CO_TRY(engine::Engine* const engine, host_.current_engine());
  co_return co_await host_.call([&] { return engine->changed(change, host_.deadline_in(within)); });
}

Task<Result<std::vector<alert::Firing>>> CallerEngine::firings(std::string alert, size_t limit, alert::FiringFilter filter) {
  WEIR_CO_TRY(engine::Engine* const engine, co_await host_.wait_for_engine());
  co_return co_await host_.call([&] { return engine->firings(alert, limit, caller_, filter); });
}

Task<Result<std::vector<engine::AlertPeriods>>> CallerEngine::periods(engine::PeriodQuery query) {
  WEIR_CO_TRY(engine::Engine* const engine, co_await host_.wait_for_engine());
  co_return co_await host_.call([&] { return engine->periods(std::move(query), caller_); });
}

Task<Result<alert::Firing>> CallerEngine::firing(uint64_t id) {
  WEIR_CO_TRY(engine::Engine* const engine, co_await host_.wait_for_engine());
  co_return co_await host_.call([&] { return engine->firing(id, caller_); });
}

}  // namespace weir::node
