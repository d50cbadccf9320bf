#include "weir/engine/failover/job_statements.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "weir/base/sql_state.h"
#include "weir/engine/catalog/privileges.h"
#include "weir/engine/failover/failover.h"
#include "weir/engine/failover/job_health.h"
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

// The unit that has the job or the source.
Result<placement::Unit> unit_to_move(Failover& failover, const Objects& objects, const sql::MoveJob& move) {
  const ObjectEntry* const entry = objects.entry(move.object);
  const bool is_source = has_source_connector(entry);
  if (!move.object.empty() && !is_source && (entry == nullptr || entry->job == 0)) {
    return fail(query_error(SqlState::kWrongObjectType, fmt::format("\"{}\" has no job", move.object),
                            "Name a materialized view, a sink, an alert or a source with a connector."));
  }
  const std::string workload = is_source ? source_workload(move.object) : job_workload(entry == nullptr ? move.job : entry->job);
  for (placement::Unit& unit : failover.scheduler().units()) {
    if (std::ranges::count(unit.workloads, workload) > 0 && !unit.objects.empty()) return std::move(unit);
  }
  return fail(unknown_job_error(workload));
}

Result<void> check_destination(Failover& failover, const placement::Unit& unit, const std::string& member) {
  const JobScheduler& scheduler = failover.scheduler();
  if (!unit.required_member.empty() && unit.required_member != member) {
    return fail(SqlState::kObjectNotInPrerequisiteState,
                fmt::format("the job cannot move, because it uses files of {}", member_text(failover, unit.required_member)));
  }
  if (std::ranges::count(scheduler.placement().members, member) > 0) return {};
  if (!scheduler.is_connected())
    return fail(ErrorCode::kUnavailable, "cannot move the job, because the group that assigns jobs is unavailable");
  return fail(query_error(SqlState::kUndefinedObject,
                          fmt::format("{} does not exist or is unavailable", member_text(failover, member)),
                          fmt::format("Jobs can run on {}.", fmt::join(scheduler.placement().members, ", "))));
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

bool has_unit_arrived(Failover& failover, const placement::Unit& unit, const std::string& member) {
  return std::ranges::all_of(unit.workloads, [&](const std::string& workload) {
    const placement::Assignment* const assigned = failover.scheduler().assignment(workload);
    const JobReport* const report = failover.reports().find(workload, member);
    // A workload without an assignment was dropped meanwhile.
    return assigned == nullptr ||
           (assigned->owner == member && assigned->previous_owner.empty() && report != nullptr && report->is_running);
  });
}

// Returns a warning if the job has not arrived in time.
Task<Result<std::string>> move_job(Failover* failover, const JobManager* jobs, Privileges* privileges, const sql::MoveJob* move,
                                   const Request* request) {
  (void)co_await failover->refresh(failover->revision());
  WEIR_CO_TRY(const placement::Unit unit, unit_to_move(*failover, jobs->objects(), *move));
  if (privileges->is_restricted(request->caller)) {
    const Names known = co_await privileges->allowed(&request->caller, auth::Permission::kDescribe, unit.objects);
    if (known.empty() && move->object.empty()) co_return fail(unknown_job_error(job_workload(move->job)));
    std::vector<RequiredPrivilege> required;
    for (const std::string& name : known) required.push_back(on_object(auth::Permission::kAlter, name));
    WEIR_CO_CHECK(co_await privileges->require(&request->caller, std::move(required)));
    if (known.size() < Names(unit.objects.begin(), unit.objects.end()).size()) {
      co_return fail(ErrorCode::kTopicAuthorizationFailed,
                     "permission denied: the job moves together with objects that you are not authorized to describe");
    }
  }
  runtime::Executor& executor = failover->context().env.executor;
  // Members join the group only after the first object was created.
  const MonoTime joined_by = executor.now() + kMoveJoinTimeMax;
  while (!move->member.empty()) {
    const Result<void> possible = check_destination(*failover, unit, move->member);
    if (possible) break;
    if (!unit.required_member.empty() || executor.now() >= joined_by) co_return fail(possible.error());
    WEIR_CO_CHECK(co_await runtime::sleep_until(executor, executor.now() + kMovePoll, request->stop.token()));
  }
  const auto edit = [&](CatalogState& catalog) -> Result<bool> { return set_preferred_member(unit, move->member, catalog); };
  WEIR_CO_CHECK(co_await failover->catalog().update(edit, failover->context().patience(kMoveStoreTimeMax)));
  const MonoTime deadline = executor.now() + kMoveWaitTimeMax;
  while (!move->member.empty() && !has_unit_arrived(*failover, unit, move->member)) {
    if (executor.now() >= deadline || failover->context().stop.stop_requested() || request->stop.stop_requested()) {
      co_return fmt::format(
          "the choice is stored, but the job does not run on {} yet, which may still be loading its state or may lack a mail "
          "relay; see SHOW JOBS",
          member_text(*failover, move->member));
    }
    (void)co_await runtime::sleep_until(executor, executor.now() + kMovePoll, request->stop.token());
  }
  co_return std::string();
}

}  // namespace

Task<Result<StatementResult>> execute_job_statement(Failover* failover, const JobManager* jobs, Privileges* privileges,
                                                    const sql::Prepared* statement, const Request* request) {
  StatementResult result{.tag = statement->tag, .text = ""};
  if (const auto* const move = std::get_if<sql::MoveJob>(&statement->what)) {
    WEIR_CO_TRY(const std::string warning, co_await move_job(failover, jobs, privileges, move, request));
    append_warning(result.warnings, warning);
    co_return result;
  }
  if (privileges->is_restricted(request->caller)) {
    const bool is_allowed = co_await failover->context().options.authorizer->may_alter_cluster(request->caller);
    if (!is_allowed) {
      co_return fail(ErrorCode::kTopicAuthorizationFailed,
                     "permission denied: RESTORE CATALOG requires the permission to alter the cluster");
    }
  }
  WEIR_CO_CHECK(co_await failover->restore_catalog());
  co_return result;
}

}  // namespace weir::engine
