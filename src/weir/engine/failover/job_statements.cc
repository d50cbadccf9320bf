#include "weir/engine/failover/job_statements.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/base/sql_state.h"
#include "weir/engine/catalog/privileges.h"
#include "weir/engine/connector/connector_sources.h"
#include "weir/engine/failover/failover.h"
#include "weir/engine/failover/job_health.h"
#include "weir/engine/failover/job_reports.h"
#include "weir/engine/query_error.h"

namespace weir::engine {
namespace {

constexpr Duration kMoveStoreTimeMax = 30s;
constexpr Duration kMoveWaitTimeMax = 30s;
constexpr Duration kMoveJoinTimeMax = 3s;
constexpr Duration kMovePoll = 20ms;

Error unknown_job_error(std::string_view workload) {
  return query_error(SqlState::kUndefinedObject, fmt::format("job {} does not exist", workload), "SHOW JOBS lists the jobs.");
}

// The unit that has the job or the source. Without a shared catalog, each is a unit of its own.
Result<placement::Unit> unit_to_move(const EngineContext& context, const Objects& objects, const sql::MoveJob& move) {
  const ObjectEntry* const entry = objects.entry(move.object);
  const bool is_source = has_source_connector(entry);
  if (!move.object.empty() && !is_source && (entry == nullptr || entry->job == 0)) {
    return fail(query_error(SqlState::kWrongObjectType, fmt::format("\"{}\" has no job", move.object),
                            "Name a materialized view, a sink, an alert or a source with a connector."));
  }
  const std::string workload = is_source ? source_workload(move.object) : job_workload(entry == nullptr ? move.job : entry->job);
  for (placement::Unit& unit : context.failover->scheduler().units()) {
    if (std::ranges::count(unit.workloads, workload) > 0 && !unit.objects.empty()) return std::move(unit);
  }
  return fail(unknown_job_error(workload));
}

Result<void> check_destination(const EngineContext& context, const placement::Unit& unit, const std::string& member) {
  const JobScheduler& scheduler = context.failover->scheduler();
  if (!unit.required_member.empty() && unit.required_member != member) {
    return fail(SqlState::kObjectNotInPrerequisiteState,
                fmt::format("the job cannot move, because it uses files of {}", member_text(context, unit.required_member)));
  }
  if (std::ranges::count(scheduler.placement().members, member) > 0) return {};
  if (!scheduler.is_connected())
    return fail(ErrorCode::kUnavailable, "cannot move the job, because the group that assigns jobs is unavailable");
  std::string members;
  for (const std::string& name : scheduler.placement().members) members += (members.empty() ? "" : ", ") + name;
  return fail(query_error(SqlState::kUndefinedObject,
                          fmt::format("{} does not exist or is unavailable", member_text(context, member)),
                          fmt::format("Jobs can run on {}.", members)));
}

bool set_preferred_member(const placement::Unit& unit, const std::string& member, CatalogState& catalog) {
  bool is_changed = false;
  for (auto& [id, record] : catalog.jobs) {
    if (std::ranges::count(unit.workloads, job_workload(id)) > 0)
      is_changed = std::exchange(record.preferred_member, member) != member || is_changed;
  }
  if (unit.workloads.front() != source_workload(unit.objects.front())) return is_changed;
  const std::string key = preferred_member_property(unit.objects.front());
  if (member.empty()) return catalog.properties.erase(key) > 0;
  return std::exchange(catalog.properties[key], member) != member;
}

bool has_unit_arrived(const EngineContext& context, const placement::Unit& unit, const std::string& member) {
  return std::ranges::all_of(unit.workloads, [&](const std::string& workload) {
    const placement::Assignment* const assigned = context.failover->scheduler().assignment(workload);
    const JobReport* const report = context.reports->find(workload, member);
    // A workload without an assignment was dropped meanwhile.
    return assigned == nullptr ||
           (assigned->owner == member && assigned->previous_owner.empty() && report != nullptr && report->is_running);
  });
}

// Returns a warning if the job has not arrived in time.
Task<Result<std::string>> move_job(EngineContext* context, const JobManager* jobs, Privileges* privileges,
                                   const sql::MoveJob* move, const Request* request) {
  Failover& failover = *context->failover;
  (void)co_await failover.refresh(failover.revision());
  WEIR_CO_TRY(const placement::Unit unit, unit_to_move(*context, jobs->objects(), *move));
  if (privileges->is_restricted(request->caller)) {
    const Names known = co_await privileges->allowed(&request->caller, auth::Permission::kDescribe, unit.objects);
    if (known.empty() && move->object.empty()) co_return fail(unknown_job_error(job_workload(move->job)));
    std::vector<RequiredPrivilege> required;
    for (const std::string& name : known) required.push_back({auth::Permission::kAlter, name});
    WEIR_CO_CHECK(co_await privileges->require(&request->caller, std::move(required)));
    if (known.size() < Names(unit.objects.begin(), unit.objects.end()).size()) {
      co_return fail(ErrorCode::kTopicAuthorizationFailed,
                     "permission denied: the job moves together with objects that you are not authorized to describe");
    }
  }
  runtime::Executor& executor = context->env.executor;
  // Members join the group only after the first object was created.
  const MonoTime joined_by = executor.now() + kMoveJoinTimeMax;
  while (!move->member.empty()) {
    const Result<void> possible = check_destination(*context, unit, move->member);
    if (possible) break;
    if (!unit.required_member.empty() || executor.now() >= joined_by) co_return fail(possible.error());
    WEIR_CO_CHECK(co_await runtime::sleep_until(executor, executor.now() + kMovePoll, request->stop.token()));
  }
  const auto edit = [&](CatalogState& catalog) -> Result<bool> { return set_preferred_member(unit, move->member, catalog); };
  WEIR_CO_CHECK(co_await failover.catalog().update(edit, context->patience(kMoveStoreTimeMax)));
  const MonoTime deadline = executor.now() + kMoveWaitTimeMax;
  while (!move->member.empty() && !has_unit_arrived(*context, unit, move->member)) {
    if (executor.now() >= deadline || context->stop.stop_requested() || request->stop.stop_requested()) {
      co_return fmt::format(
          "the choice is stored, but the job does not run on {} yet, which may still be loading its state or may lack a mail "
          "relay; see SHOW JOBS",
          member_text(*context, move->member));
    }
    (void)co_await runtime::sleep_until(executor, executor.now() + kMovePoll, request->stop.token());
  }
  co_return std::string();
}

}  // namespace

bool is_job_statement(const sql::Prepared& statement) {
  return std::holds_alternative<sql::MoveJob>(statement.what) || std::holds_alternative<sql::RestoreCatalog>(statement.what);
}

Task<Result<StatementResult>> execute_job_statement(EngineContext* context, const JobManager* jobs, Privileges* privileges,
                                                    const sql::Prepared* statement, const Request* request) {
  if (!context->failover->is_active()) {
    co_return fail(
        SqlState::kObjectNotInPrerequisiteState,
        fmt::format("{} requires a cluster or a group; this process keeps its objects in its own directory", statement->tag));
  }
  StatementResult result{.tag = statement->tag, .text = ""};
  if (const auto* const move = std::get_if<sql::MoveJob>(&statement->what)) {
    WEIR_CO_TRY(result.warning, co_await move_job(context, jobs, privileges, move, request));
    co_return result;
  }
  if (privileges->is_restricted(request->caller)) {
    const bool is_allowed = co_await context->options.authorizer->may_alter_cluster(request->caller);
    if (!is_allowed) {
      co_return fail(ErrorCode::kTopicAuthorizationFailed,
                     "permission denied: RESTORE CATALOG requires the permission to alter the cluster");
    }
  }
  WEIR_CO_CHECK(co_await context->failover->restore_catalog());
  co_return result;
}

}  // namespace weir::engine
