#include "weir/engine/status/reports.h"

#include <algorithm>
#include <map>
#include <utility>

#include "weir/engine/catalog/privileges.h"
#include "weir/engine/status/stopped_inputs.h"
#include "weir/engine/system/system_rows.h"
#include "weir/engine/view_warnings.h"
#include "weir/sql/system_views.h"

namespace weir::engine {
namespace {

constexpr std::string_view kStoppedJobReason = "SHOW CREATE of its objects gives the reason";

// The state stays empty if it depends on the objects.
void set_health(const JobHealth& health, const std::string& member, JobSummary& summary) {
  summary.owner = health.owner;
  summary.is_owned = health.owner == member && health.state != JobHealth::State::kUnassigned;
  summary.reason = warning_line(health.problem);
  if (health.state == JobHealth::State::kStarting) summary.state = "starting";
  if (health.state == JobHealth::State::kUnassigned) summary.state = "unassigned";
  if (health.state == JobHealth::State::kUnknown) summary.state = "unknown";
}

void set_job_state(std::string_view state, JobSummary& summary) {
  if (!summary.state.empty()) return;
  summary.state = state;
  if (summary.reason.empty() && (state == "paused" || state == "stopped")) summary.reason = kStoppedJobReason;
}

// For an object whose job runs. The reason names no view, because the reader may not be allowed to see it.
void set_blocked_state(const DeploymentStatus& deployment, std::string_view name, const streams::JobStatus& status,
                       JobSummary& summary) {
  if (status.failure) summary.state = "stopped";
  if (!summary.reason.empty() || (!status.failure && !status.is_catching_up)) return;
  const std::vector<StoppedInput> inputs = stopped_inputs_of(deployment, name);
  if (!inputs.empty())
    summary.reason =
        "one of its objects depends on a " + std::string(inputs.front().state) + " view; see the warnings of its objects";
  else if (status.failure)
    summary.reason = "one of its objects is retrying after an error; see the warnings of its objects";
}

void set_job_progress(const DeploymentStatus& deployment, uint64_t id, JobSummary& summary) {
  const RunningJob* const local = deployment.jobs().find(id);
  const bool is_current = summary.state.empty() || summary.state == "moving";
  bool is_lag_known = is_current;
  bool is_catching_up = false;
  for (const std::string& name : summary.objects) {
    std::optional<ObjectReport> own;
    if (local != nullptr) own = report_of(*local, name);
    const ObjectReport* const report = own ? &*own : deployment.published(id, name);
    if (deployment.objects().invalid.contains(name)) set_job_state("stopped", summary);
    if (report == nullptr) set_job_state("starting", summary);
    is_lag_known = is_lag_known && report != nullptr && !report->is_stopped && report->status.records_lag >= 0;
    if (report == nullptr) continue;
    if (report->is_open) summary.state_bytes = static_cast<int64_t>(report->status.state_bytes);
    // Other errors may quote records or name objects.
    const std::optional<Error>& failure = report->status.failure;
    if (!report->is_open && failure && failure->code() == ErrorCode::kUnknownTopicId)
      summary.reason = warning_line(failure->message());
    if (report->is_stopped) set_job_state(report->is_paused ? "paused" : "stopped", summary);
    if (summary.state.empty()) set_blocked_state(deployment, name, report->status, summary);
    is_catching_up = is_catching_up || report->status.is_catching_up;
    summary.lag_records = std::max(summary.lag_records, report->status.records_lag);
  }
  if (!is_lag_known) summary.lag_records = -1;
  set_job_state(is_catching_up ? "catching up" : "running", summary);
}

}  // namespace

std::vector<JobSummary> summarize_jobs(const DeploymentStatus& deployment, std::map<uint64_t, JobSummary> by_number,
                                       FunctionRef<void(uint64_t, JobSummary&)> add_placement) {
  for (const ObjectEntry& entry : deployment.objects().file.objects) {
    if (entry.job != 0) by_number[entry.job].objects.push_back(entry.name);
    if (entry.previous && deployment.objects().version_in_job(entry.name, entry.previous->job) == nullptr)
      by_number[entry.previous->job].objects.push_back(entry.name);
  }
  const std::vector<ObjectEntry>& saved = deployment.objects().file.saved;
  for (const ObjectEntry& version : saved) by_number[version.job].objects.push_back(version.name);
  std::vector<JobSummary> all;
  for (auto& [id, summary] : by_number) {
    summary.job = job_workload(id);
    set_health(deployment.job_health(id), deployment.member(), summary);
    add_placement(id, summary);
    if (summary.objects.empty() && summary.state != "unassigned") summary.state = "dropping";
    const std::string problem = summary.reason;
    set_job_progress(deployment, id, summary);
    if (const auto version = std::ranges::find(saved, id, &ObjectEntry::job); version != saved.end())
      summary.reason = saved_version_text(deployment.objects(), *version) + (problem.empty() ? "" : "; " + problem);
    all.push_back(std::move(summary));
  }
  constexpr std::string_view kByConnectorState[] = {"starting", "catching up", "running", "stopped", "paused", "stopped"};
  for (const ObjectEntry& entry : deployment.objects().file.objects) {
    if (!has_source_connector(&entry)) continue;
    JobSummary& summary = all.emplace_back(JobSummary{.job = source_workload(entry.name), .objects = {entry.name}});
    set_health(deployment.source_health(entry.name), deployment.member(), summary);
    add_placement(0, summary);
    const connect::State state = deployment.source_status(entry.name).value_or(connect::Status()).state;
    set_job_state(kByConnectorState[static_cast<size_t>(state)], summary);
  }
  return all;
}

Task<JobSummaries> visible_jobs(EngineContext* context, CurrentStatus deployment, Privileges* privileges,
                                const auth::Caller* caller) {
  JobSummaries all = deployment->job_summaries();
  if (privileges->is_restricted(*caller)) {
    const VisibleObjects visible = co_await privileges->visible_objects(caller);
    for (JobSummary& summary : all.jobs)
      std::erase_if(summary.objects, [&](const std::string& name) { return !visible.describable.contains(name); });
    std::erase_if(all.jobs, [](const JobSummary& summary) { return summary.objects.empty(); });
  }
  co_await add_replica_counts(context, &all);
  co_return all;
}

columnar::Schema job_columns() {
  columnar::Schema schema = *sql::system_view_definition("weir.jobs").plan->schema;
  schema.fields.pop_back();
  return schema;
}

ViewRows job_rows(const JobSummaries& summaries) {
  ViewRows found{.schema = job_columns(), .key = {}, .rows = {}, .frontier = {}, .warnings = summaries.warnings};
  for (SampledRow& row : sample_jobs(summaries).rows) add_listed_row(std::move(row), found);
  return found;
}

}  // namespace weir::engine
