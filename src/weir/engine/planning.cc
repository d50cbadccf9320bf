#include "weir/engine/planning.h"

#include <utility>

#include "weir/base/activity.h"
#include "weir/base/work_scope.h"
#include "weir/engine/query_error.h"
#include "weir/sql/planning_cancel.h"

namespace weir::engine {
namespace {

constexpr uint64_t kDefinitionWorkUnitsMax = 2'000'000'000;

}  // namespace

runtime::Task<Result<void>> plan_on_pool(QueryPool* pool, PlannedText text, FunctionRef<Result<void>()> plan) {
  Result<void> planned;
  const auto work = [&] {
    const ActivityScope activity(Activity::Kind::kStatement, text.sql);
    const sql::PlanningCancelScope cancel(text.request->is_cancelled);
    const auto is_allowed = [&](uint64_t units) { return text.use == PlanningUse::kQuery || units <= kDefinitionWorkUnitsMax; };
    const WorkScope limit(is_allowed);
    planned = plan();
    if (limit.is_interrupted())
      planned = fail(query_error(SqlState::kStatementTooComplex, "the constant expressions take too long to compute",
                                 "Compute them with SELECT, and write their values."));
  };
  std::string user = text.use == PlanningUse::kDefinition ? kDdlLockHolder : text.caller->principal.text();
  WEIR_CO_CHECK(co_await pool->plan(std::move(user), work, text.request->stop.token()));
  co_return planned;
}

runtime::Task<Result<sql::Outline>> outline_on_pool(QueryPool* pool, std::string user, std::string_view sql,
                                                    runtime::StopToken stop) {
  sql::Outline outline;
  const auto work = [&] { outline = sql::outline_of(sql); };
  WEIR_CO_CHECK(co_await pool->parse(std::move(user), sql, work, std::move(stop)));
  co_return outline;
}

}  // namespace weir::engine
