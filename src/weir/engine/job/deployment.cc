#include "weir/engine/job/deployment.h"

#include <algorithm>

#include "weir/base/sql_state.h"
#include "weir/engine/job/resume_statements.h"
#include "weir/sql/planning_cancel.h"

namespace weir::engine {
namespace {

// The owner's status of an object, for the rows that `follower` has. It may be null.
streams::JobStatus with_local_frontier(const ObjectReport& remote, const RunningJob* follower) {
  streams::JobStatus status = remote.status;
  if (follower == nullptr || !follower->is_open()) return status;
  status.frontier = follower->status(remote.name).frontier;
  if (status.frontier.epoch >= remote.changed_epoch) {
    // Epochs that change nothing are not stored.
    status.frontier.watermark = std::max(status.frontier.watermark, remote.status.frontier.watermark);
    status.frontier.now = std::max(status.frontier.now, remote.status.frontier.now);
  }
  status.is_catching_up = status.is_catching_up || status.frontier.epoch < remote.caught_up_epoch;
  return status;
}

}  // namespace

Error with_redirect(const Error& error, const Redirects& redirects) {
  const SqlDetail* const detail = error.sql_detail();
  if (detail == nullptr || error.sql_state() != SqlState::kUndefinedTable) return error;
  const auto found = redirects.find(detail->object);
  if (found == redirects.end()) return error;
  // The message is the summary, the quoted line with its caret, then a space and the hint.
  std::string_view line = std::string_view(error.message()).substr(detail->summary.size());
  if (!detail->hint.empty()) line.remove_suffix(std::min(detail->hint.size() + 1, line.size()));
  return Error(SqlState::kUndefinedTable, found->second + std::string(line))
      .with(SqlDetail{.summary = found->second, .position = detail->position, .object = detail->object});
}

Task<Result<std::vector<sql::Prepared>>> Deployment::prepare(std::string_view sql, sql::Catalog* catalog,
                                                             const auth::Caller* caller, const Request* request,
                                                             std::vector<columnar::Type>* parameters, columnar::TimestampUs now) {
  Result<std::vector<sql::Prepared>> prepared = [&] {
    const sql::PlanningCancelScope cancel(request->is_cancelled);
    return sql::prepare(sql, *catalog, parameters, now);
  }();
  if (prepared || prepared.error().sql_state() != SqlState::kUndefinedTable) co_return prepared;
  const Redirects redirects = co_await redirects_for(caller);
  co_return fail(with_redirect(prepared.error(), redirects));
}

Task<Result<void>> Deployment::rename(RenamePlan* plan) {
  const Result<void> done = co_await store_renames(plan);
  if (done) {
    Unauthorized renamed;
    for (const auto& [name, reason] : store_.unauthorized()) renamed.emplace(streams::renamed(name, plan->renames), reason);
    store_.set_unauthorized(std::move(renamed));
  }
  co_await reconcile();
  co_return done;
}

Objects Deployment::with_unauthorized_isolated() const {
  Objects next = objects();
  isolate_dataflows(next, [&](uint64_t, const DataflowDefinition& one) { return store_.unauthorized().contains(one.name); });
  return next;
}

Task<Result<void>> Deployment::set_unauthorized(Unauthorized unauthorized) {
  const auto is_same = [](const auto& a, const auto& b) {
    return a.first == b.first && a.second.message() == b.second.message();
  };
  const bool is_isolated = std::exchange(isolated_revision_, revision()) == revision() || unauthorized.empty();
  if (is_isolated && std::ranges::equal(unauthorized, store_.unauthorized(), is_same)) co_return Result<void>();
  store_.set_unauthorized(std::move(unauthorized));
  Objects next = with_unauthorized_isolated();
  Result<void> split;
  const bool needs_split = next.file.next_job != objects().file.next_job;
  if (needs_split) split = co_await commit(std::move(next));
  if (!needs_split || !split) co_await reconcile();
  co_return split || split.error().code() == ErrorCode::kConcurrentTransactions ? Result<void>() : split;
}

const RunningJob* Deployment::serving(std::string_view name) const {
  const ObjectEntry* const entry = objects().entry(name);
  if (entry == nullptr) return nullptr;
  const RunningJob* const own = jobs_.find(entry->serving_job());
  return own != nullptr ? own : follower(entry->serving_job());
}

streams::JobStatus Deployment::status(std::string_view name) const {
  const Objects& objects = store_.objects();
  const RunningJob* const job = serving(name);
  streams::JobStatus status = job == nullptr ? streams::JobStatus() : job->status(name);
  if (const ObjectReport* const remote = remote_report(name)) status = with_local_frontier(*remote, job);
  if (const auto invalid = objects.invalid.find(name); invalid != objects.invalid.end()) status.failure = invalid->second;
  const ObjectEntry* const entry = objects.entry(name);
  if (entry != nullptr && !entry->previous) add_resume_hint(objects, *entry, status);
  // The job is being reopened.
  if (!status.failure && job == nullptr && entry != nullptr && entry->pause)
    status.failure = Error(ErrorCode::kUnavailable, entry->pause->reason);
  if (status.failure || entry == nullptr || !entry->previous) return status;
  std::optional<Error> reason;
  if (const RunningJob* const successor = jobs_.find(entry->job)) reason = successor->stop_reason(name);
  if (const ObjectReport* const remote = published(entry->job, name); remote != nullptr && remote->is_stopped)
    reason = remote->status.failure;
  if (reason) status.failure = reason->within("serving rows of the previous definition, because the new definition has stopped");
  return status;
}

const ObjectReport* Deployment::remote_report(std::string_view name) const {
  const ObjectEntry* const entry = objects().entry(name);
  return entry == nullptr || entry->job == 0 ? nullptr : published(entry->serving_job(), name);
}

std::optional<ObjectReport> Deployment::report(std::string_view name) const {
  if (const ObjectReport* const remote = remote_report(name)) return *remote;
  const RunningJob* const job = serving(name);
  if (job == nullptr || job->is_follower() || std::ranges::count(job->spec().dataflows, name, &DataflowDefinition::name) == 0)
    return std::nullopt;
  return report_of(*job, name);
}

}  // namespace weir::engine
