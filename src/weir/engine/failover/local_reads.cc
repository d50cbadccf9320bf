#include "weir/engine/failover/local_reads.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/base/sql_state.h"
#include "weir/engine/failover/failover.h"
#include "weir/engine/failover/job_health.h"
#include "weir/engine/failover/job_reports.h"
#include "weir/engine/query_control.h"

namespace weir::engine {
namespace {

constexpr Duration kLoadCheckInterval = 250ms;
constexpr Duration kListingRefreshTimeMax = 300ms;

// Whether the job has no state in its topic yet, and no owner that could write it.
bool lacks_first_state(const EngineContext& context, uint64_t job) {
  const std::map<uint64_t, JobRecord>& records = context.failover->catalog().latest().jobs;
  const auto record = records.find(job);
  return record != records.end() && !record->second.is_initialized() &&
         health_of_job(context, job).state == JobHealth::State::kUnassigned;
}

}  // namespace

Task<void> load_objects(EngineContext* context, const JobManager* jobs, std::vector<std::string> names, Duration time_max,
                        runtime::StopToken stop) {
  if (!context->failover->is_active()) co_return;
  runtime::Executor& executor = context->env.executor;
  const MonoTime deadline = executor.now() + time_max;
  for (;;) {
    std::erase_if(names, [&](const std::string& name) {
      const ObjectEntry* const entry = jobs->objects().entry(name);
      return entry == nullptr || entry->job == 0 || lacks_first_state(*context, entry->serving_job());
    });
    const client::Patience patience{Deadline::at(std::min(deadline, executor.now() + kLoadCheckInterval)), stop};
    const Result<void> loaded = co_await context->failover->ensure_readable(names, patience);
    if (loaded || executor.now() >= deadline || stop.stop_requested() || context->stop.stop_requested()) co_return;
  }
}

Result<void> check_loaded(const EngineContext& context, const JobManager& jobs, std::string_view name) {
  const ObjectEntry* const entry = context.failover->is_active() ? jobs.objects().entry(name) : nullptr;
  if (entry == nullptr || entry->job == 0) return {};
  const RunningJob* const job = jobs.serving(name);
  if (job != nullptr && (job->is_open() || !job->has_failed())) return {};
  const std::string subject = fmt::format("{} \"{}\"", entry->kind, name);
  if (job != nullptr) {
    // The callers report an object that cannot be opened anywhere.
    const ObjectReport* const remote = jobs.reports().remote_object(name);
    if (remote == nullptr || !remote->is_open) return {};
    return fail(ErrorCode::kUnavailable,
                fmt::format("{} cannot be read at {}; try another: {}", subject, member_text(context, context.failover->member()),
                            job->status().failure->message()));
  }
  std::string problem = health_of_job(context, entry->serving_job()).problem;
  if (lacks_first_state(context, entry->serving_job()))
    return fail(SqlState::kObjectNotInPrerequisiteState, fmt::format("{} cannot be read, because {}", subject, problem));
  const JobReplica* const replica = context.failover->scheduler().replica(entry->serving_job());
  if (replica != nullptr && replica->error()) problem = replica->error()->describe();
  return fail(ErrorCode::kUnavailable,
              fmt::format("{} is still being loaded from topic {}; try again later{}", subject,
                          context.failover->names().job(entry->serving_job()), problem.empty() ? "" : " (" + problem + ")"));
}

void keep_loaded(const EngineContext& context, const JobManager& jobs, std::string_view name) {
  const ObjectEntry* const entry = context.failover->is_active() ? jobs.objects().entry(name) : nullptr;
  if (entry != nullptr && entry->job != 0) context.failover->scheduler().request_reader(entry->serving_job());
}

Task<Result<streams::View*>> wait_for_view(EngineContext* context, const JobManager* jobs, std::string name,
                                           columnar::SchemaPtr columns, QueryControl* control) {
  const Deadline patience = Deadline::at(context->env.executor.now() + kShortLoadTimeMax);
  for (;;) {
    keep_loaded(*context, *jobs, name);
    const RunningJob* const job = jobs->serving(name);
    streams::View* const view = job == nullptr ? nullptr : job->view(name);
    if (view != nullptr && view->schema() == *columns) co_return view;
    const Result<void> loaded = check_loaded(*context, *jobs, name);
    if (!loaded && (job != nullptr || loaded.error().code() != ErrorCode::kUnavailable)) co_return fail(loaded.error());
    if (job != nullptr && !job->is_open())
      co_return fail(SqlState::kObjectNotInPrerequisiteState,
                     fmt::format("view \"{}\" cannot be read; run SHOW CREATE for the reason", name));
    const std::string_view state = view == nullptr ? "is starting" : "is being rebuilt with different columns; try again later";
    if (!co_await context->notifier.waiting.wait(context->env.executor, patience, control->token())) {
      WEIR_CO_CHECK(control->check());
      WEIR_CO_CHECK(check_loaded(*context, *jobs, name));
      co_return fail(ErrorCode::kUnavailable, fmt::format("view \"{}\" {}", name, state));
    }
  }
}

Task<bool> should_bind_again(EngineContext* context, uint64_t revision, Error* error) {
  Failover& failover = *context->failover;
  if (!failover.is_active() || error->code() == ErrorCode::kCancelled || error->sql_state() == SqlState::kSyntaxError)
    co_return false;
  if (co_await failover.refresh(revision)) co_return true;
  const bool is_unknown_name = error->sql_state() == SqlState::kUndefinedTable || error->code() == ErrorCode::kNotFound;
  if (!is_unknown_name || (failover.was_refreshed() && !failover.catalog().failure())) co_return false;
  const std::string hint =
      fmt::format("topic {} is unavailable, so recent changes of the objects may be missing here", failover.names().catalog());
  SqlDetail detail = error->sql_detail() == nullptr ? SqlDetail{.summary = error->message()} : *error->sql_detail();
  detail.hint += (detail.hint.empty() ? "" : "; ") + hint;
  *error = Error(error->code(), error->message() + "; " + hint).with(error->sql_state()).with(std::move(detail));
  co_return false;
}

Task<void> refresh_before_listing(EngineContext* context) {
  (void)co_await context->failover->refresh(context->failover->revision(), kListingRefreshTimeMax);
}

}  // namespace weir::engine
