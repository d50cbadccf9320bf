#include "weir/engine/failover/job_health.h"

#include <fmt/core.h>

#include "weir/engine/failover/failover.h"

namespace weir::engine {
namespace {

constexpr Duration kFollowerDelayMax = 5s;  // a follower that has been behind for longer gives a warning

std::string replica_error_text(const Error& error) { return error.message().empty() ? error.describe() : error.message(); }

// `local` is the report of this process if it has a role in the workload, or null.
JobHealth health_of_workload(Failover& failover, const std::string& workload, const JobReport* local) {
  using enum JobHealth::State;
  const JobScheduler& scheduler = failover.scheduler();
  const placement::Assignment* const assigned = scheduler.assignment(workload);
  const std::string owner = assigned == nullptr ? "" : assigned->owner;
  if (const SqlHold hold = failover.context().hold(); hold != SqlHold::kNone)
    return {kUnassigned, "", std::string(hold_text(hold))};
  if (!scheduler.is_connected()) {
    return {local != nullptr && local->is_running ? kRunning : kUnknown, owner,
            fmt::format("{} is not connected to group {}, which assigns the jobs", member_text(failover, failover.member()),
                        failover.names().group())};
  }
  if (assigned == nullptr) return {kStarting};
  if (owner.empty()) return {kUnassigned, "", "its job has no owner: " + assigned->reason};
  const bool is_local = owner == failover.member();
  if (!is_local && failover.reports().is_unavailable())
    return {kUnknown, owner, fmt::format("its status is unknown, because topic {} is unavailable", failover.names().status())};
  const JobReport* const report = is_local ? local : failover.reports().find(workload, owner);
  JobHealth health{report != nullptr && report->is_running ? kRunning : kStarting, owner};
  if (report != nullptr && report->is_topic_lost) {
    health.problem =
        fmt::format("the topic with its state was deleted, and {} is writing it again", member_text(failover, owner));
  } else if (report != nullptr && !report->error.empty()) {
    health.problem = fmt::format("{} is retrying its job after an error: {}", member_text(failover, owner), report->error);
  } else if (health.state == kStarting && !assigned->previous_owner.empty()) {
    health.state = kRunning;  // it is being handed over
  }
  return health;
}

std::string follower_problem(Failover& failover, uint64_t job, const streams::ReplicaStatus& status) {
  const std::string topic = failover.names().job(job);
  if (status.is_lost) return fmt::format("topic {} with its state was deleted", topic);
  if (status.transient_error)
    return fmt::format("topic {} cannot be read: {}", topic, replica_error_text(*status.transient_error));
  if (status.lag <= 0 || !status.at_end_since || failover.context().env.executor.now() < *status.at_end_since + kFollowerDelayMax)
    return "";
  return fmt::format("{} is {} records of topic {} behind the owner", member_text(failover, failover.member()), status.lag,
                     topic);
}

}  // namespace

JobReport replica_report(const JobReplica& replica) {
  JobReport report{.applied_revision = replica.applied_revision()};
  if (replica.error()) report.error = replica_error_text(*replica.error());
  const RunningJob* const job = replica.job();
  if (job == nullptr || !job->is_open()) return report;
  const streams::ReplicaStatus status = job->job().replica_status();
  if (!replica.has_taken_over()) report.standby_lag = status.lag;
  report.is_topic_lost = status.is_lost;
  if (report.error.empty() && status.transient_error) report.error = replica_error_text(*status.transient_error);
  return report;
}

JobHealth health_of_job(Failover& failover, uint64_t job) {
  const JobReplica* const replica = failover.scheduler().replica(job);
  const RunningJob* const copy = replica == nullptr ? nullptr : replica->job();
  JobReport local = replica == nullptr ? JobReport() : replica_report(*replica);
  local.is_running = copy != nullptr && !copy->is_follower();
  JobHealth health = health_of_workload(failover, job_workload(job), &local);
  if (!health.problem.empty()) return health;
  if (health.state == JobHealth::State::kStarting && failover.reports().applied_revision(job) > 0)
    health.problem = fmt::format("{} is starting its job", member_text(failover, health.owner));
  else if (copy != nullptr && copy->is_open() && copy->is_follower())
    health.problem = follower_problem(failover, job, copy->job().replica_status());
  return health;
}

JobHealth health_of_source(Failover& failover, std::string_view name) {
  const JobReport local{.is_running = failover.scheduler().owns_source(name)};
  return health_of_workload(failover, source_workload(name), &local);
}

std::string member_text(Failover& failover, std::string_view member) {
  return failover.context().options.membership ? fmt::format("node {}", member) : fmt::format("member \"{}\"", member);
}

void add_placement(Failover& failover, JobSummary& summary) {
  const JobScheduler& scheduler = failover.scheduler();
  const placement::Assignment* const assigned = scheduler.assignment(summary.job);
  if (assigned == nullptr) return;
  summary.standbys = assigned->standbys;
  if (summary.state.empty() && (!assigned->successor.empty() || !assigned->previous_owner.empty())) {
    summary.state = "moving";
    if (summary.reason.empty())
      summary.reason = "to " + member_text(failover, assigned->successor.empty() ? assigned->owner : assigned->successor);
  }
  for (const std::string& standby : assigned->standbys) {
    const JobReport* const report = failover.reports().find(summary.job, standby);
    if (report == nullptr || report->standby_lag < 0 || !report->error.empty()) continue;
    if (summary.standby_lag_records < 0 || report->standby_lag < summary.standby_lag_records)
      summary.standby_lag_records = report->standby_lag;
  }
}

}  // namespace weir::engine
