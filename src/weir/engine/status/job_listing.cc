#include "weir/engine/status/job_listing.h"

#include <algorithm>
#include <map>
#include <utility>

#include <fmt/core.h>

#include "weir/columnar/array.h"
#include "weir/engine/catalog/privileges.h"
#include "weir/engine/connector/connector_sources.h"
#include "weir/engine/failover/failover.h"
#include "weir/engine/failover/job_health.h"
#include "weir/engine/failover/job_reports.h"
#include "weir/engine/view_warnings.h"
#include "weir/sql/system_views.h"

namespace weir::engine {
namespace {

constexpr Duration kReplicaCountTimeMax = 1s;
constexpr std::string_view kStoppedJobReason = "SHOW CREATE of its objects gives the reason";

// Sets the fields that jobs and sources have in common. The state stays empty if it depends on the objects.
void set_placement(const EngineContext& context, const JobHealth& health, JobSummary& summary) {
  const JobScheduler& scheduler = context.failover->scheduler();
  summary.owner = health.owner;
  summary.is_owned = health.owner == context.failover->member() && health.state != JobHealth::State::kUnassigned;
  summary.reason = warning_line(health.problem);
  if (health.state == JobHealth::State::kStarting) summary.state = "starting";
  if (health.state == JobHealth::State::kUnassigned) summary.state = "unassigned";
  if (health.state == JobHealth::State::kUnknown) summary.state = "unknown";
  const placement::Assignment* const assigned = scheduler.assignment(summary.job);
  if (assigned == nullptr) return;
  summary.standbys = assigned->standbys;
  if (summary.state.empty() && (!assigned->successor.empty() || !assigned->previous_owner.empty())) {
    summary.state = "moving";
    if (summary.reason.empty())
      summary.reason = "to " + member_text(context, assigned->successor.empty() ? assigned->owner : assigned->successor);
  }
  for (const std::string& standby : assigned->standbys) {
    const JobReport* const report = context.reports->find(summary.job, standby);
    if (report == nullptr || report->standby_lag < 0 || !report->error.empty()) continue;
    if (summary.standby_lag_records < 0 || report->standby_lag < summary.standby_lag_records)
      summary.standby_lag_records = report->standby_lag;
  }
}

void set_job_state(std::string_view state, JobSummary& summary) {
  if (!summary.state.empty()) return;
  summary.state = state;
  if (summary.reason.empty() && (state == "paused" || state == "stopped")) summary.reason = kStoppedJobReason;
}

void set_job_progress(const JobManager& jobs, uint64_t id, JobSummary& summary) {
  const auto local = jobs.jobs().find(id);
  const bool is_current = summary.state.empty() || summary.state == "moving";
  bool is_lag_known = is_current;
  bool is_catching_up = false;
  for (const std::string& name : summary.objects) {
    std::optional<ObjectReport> own;
    if (local != jobs.jobs().end()) own = report_of(*local->second, name);
    const ObjectReport* const report = own ? &*own : jobs.reports().remote_object(id, name);
    if (jobs.objects().invalid.contains(name)) set_job_state("stopped", summary);
    if (report == nullptr) set_job_state("starting", summary);
    is_lag_known = is_lag_known && report != nullptr && !report->is_stopped && report->status.records_lag >= 0;
    if (report == nullptr) continue;
    if (report->is_open) summary.state_bytes = static_cast<int64_t>(report->status.state_bytes);
    // Other errors may quote records or name objects.
    const std::optional<Error>& failure = report->status.failure;
    if (!report->is_open && failure && failure->code() == ErrorCode::kUnknownTopicId)
      summary.reason = warning_line(failure->message());
    if (report->is_stopped) set_job_state(report->is_paused ? "paused" : "stopped", summary);
    if (failure && summary.state.empty()) {
      summary.state = "stopped";
      if (summary.reason.empty())
        summary.reason = "one of its objects is retrying after an error; see the warnings of its objects";
    }
    is_catching_up = is_catching_up || report->status.is_catching_up;
    summary.lag_records = std::max(summary.lag_records, report->status.records_lag);
  }
  if (!is_lag_known) summary.lag_records = -1;
  set_job_state(is_catching_up ? "catching up" : "running", summary);
}

JobSummary summarize_source(const EngineContext& context, const std::string& name) {
  constexpr std::string_view kByConnectorState[] = {"starting", "catching up", "running", "stopped", "paused", "stopped"};
  JobSummary summary{.job = source_workload(name), .objects = {name}};
  set_placement(context, health_of_source(context, name), summary);
  const auto& properties = context.failover->catalog().latest().properties;
  if (const auto found = properties.find(preferred_member_property(name)); found != properties.end())
    summary.preferred_owner = found->second;
  set_job_state(kByConnectorState[static_cast<size_t>(context.sources->status(name).value_or(connect::Status()).state)], summary);
  return summary;
}

std::string text_array_cell(const std::vector<std::string>& elements) {
  columnar::ColumnBuilder column({columnar::TypeKind::kText});
  for (const std::string& element : elements) column.add_value({{columnar::TypeKind::kText}, element});
  return columnar::array_from(*column.finish());
}

}  // namespace

JobSummaries summarize_jobs(const EngineContext& context, const JobManager& jobs) {
  Failover& failover = *context.failover;
  const std::map<uint64_t, JobRecord>& records = failover.catalog().latest().jobs;
  std::map<uint64_t, JobSummary> by_number;
  for (const auto& [id, record] : records) by_number[id].preferred_owner = record.preferred_member;
  for (const ObjectEntry& entry : jobs.objects().file.objects) {
    if (entry.job != 0) by_number[entry.job].objects.push_back(entry.name);
    if (entry.previous) by_number[entry.previous->job].objects.push_back(entry.name);
  }
  JobSummaries all{
      .warning = catalog_warning(context),
      .is_shared = failover.is_active(),
      .is_connected = !failover.is_active() || failover.catalog().latest().revision == 0 || failover.scheduler().is_connected(),
      .has_catalog_failure = failover.catalog().failure().has_value(),
      .takeovers = failover.scheduler().takeovers()};
  if (!all.is_connected) {
    append_warning(all.warning,
                   warning_line(fmt::format("owners and standbys may be outdated, because {} is not connected to group {}",
                                            member_text(context, failover.member()), failover.names().group())));
  }
  for (auto& [id, summary] : by_number) {
    summary.job = job_workload(id);
    set_placement(context, health_of_job(context, id), summary);
    if (summary.objects.empty() && summary.state != "unassigned") summary.state = "dropping";
    set_job_progress(jobs, id, summary);
    const auto record = records.find(id);
    const JobSpec* const spec = failover.scheduler().spec(id);
    summary.wants_standby = context.options.standbys > 0 && record != records.end() && record->second.required_member.empty() &&
                            spec != nullptr && spec->paused.empty();
    all.jobs.push_back(std::move(summary));
  }
  for (const ObjectEntry& entry : jobs.objects().file.objects) {
    if (has_source_connector(&entry)) all.jobs.push_back(summarize_source(context, entry.name));
  }
  return all;
}

Task<void> add_replica_counts(EngineContext* context, JobSummaries* summaries) {
  std::map<std::string, JobSummary*> by_topic;
  std::vector<std::string> names;
  for (JobSummary& summary : summaries->jobs) {
    if (!summaries->is_shared || summary.job.starts_with(source_workload(""))) continue;
    by_topic[names.emplace_back(context->failover->names().job_prefix() + summary.job)] = &summary;
  }
  if (names.empty()) co_return;
  const auto topics = co_await context->cluster.refresh(std::move(names), context->patience(kReplicaCountTimeMax));
  if (!topics) co_return;
  for (const client::TopicPtr& topic : *topics) {
    const auto found = by_topic.find(topic->name);
    if (found == by_topic.end() || topic->partitions.empty()) continue;
    found->second->replicas = std::ssize(topic->partitions.front().replicas);
    found->second->in_sync_replicas = std::ssize(topic->partitions.front().isr);
  }
}

Task<JobSummaries> visible_jobs(EngineContext* context, const JobManager* jobs, Privileges* privileges,
                                const auth::Caller* caller) {
  JobSummaries all = summarize_jobs(*context, *jobs);
  if (privileges->is_restricted(*caller)) {
    const VisibleObjects visible = co_await privileges->visible_objects(caller);
    for (JobSummary& summary : all.jobs)
      std::erase_if(summary.objects, [&](const std::string& name) { return !visible.describable.contains(name); });
    std::erase_if(all.jobs, [](const JobSummary& summary) { return summary.objects.empty(); });
  }
  co_await add_replica_counts(context, &all);
  co_return all;
}

Sample sample_jobs(const JobSummaries& summaries) {
  Sample sample{.problem = "the group or the status topic of the SQL jobs is unavailable"};
  for (const JobSummary& job : summaries.jobs) {
    SampledRow& row = sample.add().text(job.job);
    row.cells.emplace_back(text_array_cell(job.objects));
    row.text(job.state).text(job.owner).cells.emplace_back(text_array_cell(job.standbys));
    row.text(job.preferred_owner).integer(job.lag_records).integer(job.standby_lag_records).integer(job.state_bytes);
    row.integer(job.replicas).integer(job.in_sync_replicas).text(job.reason);
    row.is_stale = !summaries.is_connected || job.state == "unknown";
  }
  return sample;
}

columnar::Schema job_columns() {
  columnar::Schema schema = *sql::system_view_definition("weir.jobs").plan->schema;
  schema.fields.pop_back();
  return schema;
}

ViewRows job_rows(const JobSummaries& summaries) {
  ViewRows found{.schema = job_columns(), .key = {}, .rows = {}, .frontier = {}, .warning = summaries.warning};
  for (SampledRow& sampled : sample_jobs(summaries).rows) {
    std::vector<columnar::Value>& row = found.rows.emplace_back();
    for (SampledRow::Cell& cell : sampled.cells) row.push_back({found.schema.fields[row.size()].type, std::move(cell)});
  }
  return found;
}

}  // namespace weir::engine
