// What QueryService does for writes, mainly with the plans of those that a session repeats.
#include <utility>

#include "weir/engine/query/query_service.h"
#include "weir/engine/query/read_your_writes.h"
#include "weir/sql/generic_plan.h"

namespace weir::engine {

Task<Result<void>> QueryService::wait_for_session_writes(std::string table, const Request* request, QueryControl* control) {
  std::vector<std::string> relations;
  relations.push_back(std::move(table));
  co_return co_await wait_for_own_writes(&context_, deployment_, request, &relations, control);
}

Task<GenericPlanPtr> QueryService::plan_write(std::string sql, size_t parameters, RequestPtr request) {
  const std::optional<uint64_t> version = privileges_.version(request->caller);
  if (!version) co_return nullptr;
  const auto plan = std::make_shared<GenericPlan>();
  plan->version = *version;
  plan->parameters.resize(parameters);
  sql::Catalog catalog = co_await privileges_.catalog_for(&request->caller);
  catalog.set_session({request, &request->session});
  const auto prepare = [&] {
    std::optional<sql::Prepared> prepared = sql::prepare_generic_write(sql, catalog, plan->parameters);
    if (!prepared) return Result<void>();
    const auto& rows = std::get<sql::InsertRows>(prepared->what);
    std::optional<RowChange> change = rows.query ? RowChange::of(rows) : std::nullopt;
    if (change || !rows.query) plan->write = std::make_shared<const WritePlan>(std::move(*prepared), std::move(change));
    return Result<void>();
  };
  const PlannedText text{sql, &request->caller, request.get(), PlanningUse::kDraft};
  const Result<void> planned = co_await plan_on_pool(&context_.query_pool, text, prepare);
  if (!planned || plan->write == nullptr || privileges_.version(request->caller) != version) co_return nullptr;
  plan->request = std::make_shared<Request>();
  plan->request->caller = request->caller;
  if (!privileges_.is_restricted(request->caller)) co_return plan;
  plan->request->required = required_privileges(std::vector(1, plan->write->statement), store_.objects().catalog);
  const Result<void> allowed = co_await authorize(plan->request);
  co_return allowed ? plan : nullptr;
}

Task<Result<std::optional<StatementResult>>> QueryService::execute_planned_write(std::string_view sql, RequestPtr request) {
  const std::shared_ptr<PlannedWrite> planned = std::exchange(request->planned_write, nullptr);
  const GenericPlan& plan = *planned->plan;
  if (request->is_read_only || request->session.load) co_return std::nullopt;
  WEIR_CO_CHECK(co_await deployment_->require_current(request->stop.token()));
  if (privileges_.version(plan.request->caller) != plan.version) co_return std::nullopt;
  request->caller = plan.request->caller;
  const PreparedQueries queries{.statements = {}, .topics = {}, .caller = request->caller, .request = request};
  QueryControl control(context_, sql, queries.caller, request->stop.token());
  Result<std::optional<StatementResult>> result = co_await writer_.write_planned(planned.get(), &queries, &control);
  // The table was altered while the statement waited, and no row was written.
  if (!result && result.error().sql_state() == SqlState::kUndefinedTable) co_return std::nullopt;
  if (!result || !*result) co_return result;
  planned->was_used = true;
  if ((*result)->rows) {
    const uint64_t bytes = control.result_bytes();
    control.set_result_bytes(0);
    WEIR_CO_TRY((*result)->rows->memory, control.reserve_result(bytes));
  }
  co_return result;
}

}  // namespace weir::engine
