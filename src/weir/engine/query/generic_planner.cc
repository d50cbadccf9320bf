// The part of QueryService that creates the plans that sessions cache.
#include "weir/engine/query/query_results.h"
#include "weir/engine/query/query_service.h"
#include "weir/sql/generic_plan.h"

namespace weir::engine {

Task<GenericPlanPtr> QueryService::plan_read(std::string sql, std::vector<columnar::Type> parameters, RequestPtr request,
                                             std::optional<uint64_t> rows_max) {
  const auto plan = std::make_shared<GenericPlan>();
  const std::optional<uint64_t> version = privileges_.version(request->caller);
  if (!version) co_return nullptr;
  plan->version = *version;
  plan->parameters = std::move(parameters);
  sql::Catalog catalog = co_await privileges_.catalog_for(&request->caller);
  if (privileges_.version(request->caller) != version) co_return nullptr;
  catalog.set_session({request, &request->session});
  std::optional<sql::Prepared> prepared;
  const auto prepare = [&] {
    prepared = sql::prepare_generic(sql, catalog, plan->parameters);
    return Result<void>();
  };
  const Result<void> planned =
      co_await plan_on_pool(&context_.query_pool, {sql, &request->caller, request.get(), PlanningUse::kDraft}, prepare);
  if (!planned || !prepared || privileges_.version(request->caller) != version) co_return nullptr;
  auto& query = std::get<sql::SelectRows>(prepared->what);
  if (rows_max) query.limit = std::min(query.limit.value_or(*rows_max), *rows_max);
  plan->columns = select_columns(query);
  plan->request = std::make_shared<Request>();
  plan->request->caller = request->caller;
  const PreparedQueries queries{.statements = {std::move(*prepared)},
                                .topics = {},
                                .text = std::move(sql),
                                .caller = request->caller,
                                .request = plan->request};
  plan->read = served_.direct_read(queries);
  if (plan->read == nullptr) co_return nullptr;
  if (!privileges_.is_restricted(request->caller)) co_return plan;
  plan->request->required = required_privileges(queries.statements, store_.objects().catalog);
  const Result<void> allowed = co_await authorize(plan->request);
  co_return allowed ? plan : nullptr;
}

}  // namespace weir::engine
