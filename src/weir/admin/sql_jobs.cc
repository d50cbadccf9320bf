#include "weir/admin/sql_jobs.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/admin/partitions.h"
#include "weir/base/amounts.h"
#include "weir/base/weir_topics.h"

namespace weir::admin {
namespace {

constexpr Duration kSqlGroupTimeMax = 3s;
constexpr size_t kSqlTopicReplicas = 3;
constexpr size_t kSqlTopicInSyncMin = 2;  // of three replicas
constexpr std::string_view kJobCheck = "sql_job";
constexpr std::string_view kLostCatalogAdvice =
    "run RESTORE CATALOG on a node that was running at the time; see \"The SQL catalog is lost\" in docs/runbooks.md";

}  // namespace

bool has_shared_sql(const std::vector<client::TopicPtr>& topics) {
  return std::ranges::any_of(topics, [](const client::TopicPtr& topic) { return is_sql_log_topic(topic->name); });
}

client::Task<Result<placement::GroupDescription>> describe_sql_group(client::Cluster* cluster) {
  const Deadline deadline = Deadline::at(cluster->environment().executor.now() + kSqlGroupTimeMax);
  return placement::describe_group(*cluster, std::string(kSqlGroup), {deadline, {}});
}

SqlJobs jobs_of_group(const placement::GroupDescription& group) {
  SqlJobs found;
  if (group.is_rebalancing) found.warning = "the jobs are unknown while their group is rebalancing";
  if (group.placement.members.empty()) found.warning = "the jobs are unknown, because no node runs SQL";
  for (const placement::Unit& unit : group.units) {
    const auto assigned = group.placement.workloads.find(unit.workloads.front());
    if (unit.objects.empty() || assigned == group.placement.workloads.end()) continue;
    const placement::Assignment& assignment = assigned->second;
    std::string name;
    for (const std::string& workload : unit.workloads) name += (name.empty() ? "" : ", ") + workload;
    found.jobs.push_back({.job = std::move(name),
                          .objects = unit.objects,
                          .state = assignment.owner.empty() ? "unassigned" : "",
                          .owner = assignment.owner,
                          .standbys = assignment.standbys,
                          .reason = assignment.reason,
                          .wants_standby = unit.has_state && unit.required_member.empty()});
  }
  return found;
}

std::string job_text(const SqlJob& job) {
  return job.job.starts_with("source ") ? job.job : fmt::format("job {} ({})", job.job, some_names(job.objects));
}

void check_sql_jobs(const SqlJobs& jobs, size_t nodes, Findings& findings) {
  const size_t before = findings.size();
  const auto add = [&](Severity severity, std::string what, std::string_view advice) {
    findings.push_back({severity, "SQL", std::move(what), std::string(advice), kJobCheck});
  };
  if (jobs.has_catalog_failure)
    add(Severity::kError, jobs.warning.substr(0, jobs.warning.find('\n')), "see \"The SQL catalog is lost\" in docs/runbooks.md");
  else if (!jobs.warning.empty())
    findings.push_back(not_checked("SQL", jobs.warning, "see weir sql jobs"));
  std::vector<std::string> without_standby;
  for (const SqlJob& job : jobs.jobs) {
    if (job.objects.empty()) continue;
    const bool needs_standby = job.wants_standby && nodes > 1 && (job.state.empty() || job.state == "running");
    if (job.state == "unassigned") {
      add(Severity::kError, fmt::format("{} is not running: {}", job_text(job), job.reason),
          "start the node that it needs; see \"A SQL job has no owner\" in docs/runbooks.md");
    } else if (job.state == "unknown") {
      add(Severity::kError, fmt::format("cannot check {}: {}", job_text(job), job.reason),
          "start the nodes that are down, or ask another node with --url");
    } else if (needs_standby && job.standbys.empty()) {
      without_standby.push_back(job_text(job));
    } else if (needs_standby && job.standby_lag_records >= kStandbyLagMax) {
      add(Severity::kWarning,
          fmt::format("the standby of {} on node {} lags by {}, so a failover will be slow", job_text(job), job.standbys.front(),
                      counted(static_cast<uint64_t>(job.standby_lag_records), "record")),
          "check the CPU and the network of that node, or move other jobs away from it with weir sql move");
    } else if (needs_standby && job.standby_lag_records < 0 && !job.state.empty()) {
      add(Severity::kWarning,
          fmt::format("the standby of {} on node {} has not loaded the state, so a failover will be slow", job_text(job),
                      job.standbys.front()),
          "if this persists, see that node's log; a standby needs memory within weir.sql.memory.budget");
    }
  }
  if (!without_standby.empty()) {
    add(Severity::kWarning,
        fmt::format("no standby for {}, so the state must be loaded after a failure", some_names(without_standby)),
        "another node needs free memory within weir.sql.memory.budget, and for e-mail alerts weir.smtp.url");
  }
  if (findings.size() == before) add(Severity::kOk, "every job has an owner", "");
}

void check_sql_topics(const std::vector<client::TopicPtr>& topics, size_t nodes, Findings& findings) {
  std::vector<std::string> few_replicas;
  std::vector<std::string> unwritable;
  const size_t wanted = std::min(nodes, kSqlTopicReplicas);
  bool has_catalog = false;
  for (const client::TopicPtr& topic : topics) {
    if (!is_sql_log_topic(topic->name) || topic->partitions.empty()) continue;
    has_catalog = has_catalog || topic->name == kSqlCatalogTopic;
    const client::Partition& partition = topic->partitions.front();
    const size_t replicas = partition.replicas.size();
    if (partition.leader == kNoBroker || (replicas >= kSqlTopicReplicas && partition.isr.size() < kSqlTopicInSyncMin))
      unwritable.push_back(topic->name);
    else if (partition.isr.size() < wanted)
      few_replicas.push_back(fmt::format("{} ({} of {})", topic->name, partition.isr.size(), wanted));
  }
  if (!unwritable.empty()) {
    findings.push_back(
        {Severity::kError, "SQL",
         "too few in-sync replicas to store objects and state, so the affected jobs wait: " + some_names(unwritable),
         "start the nodes that are down", kJobCheck});
  }
  if (!few_replicas.empty()) {
    findings.push_back({Severity::kWarning, "SQL",
                        "objects and state have fewer in-sync replicas than the cluster allows: " + some_names(few_replicas),
                        "start the nodes that are down; replicas on new nodes are added automatically", kJobCheck});
  }
  if (!has_catalog && has_shared_sql(topics)) {
    findings.push_back({Severity::kError, "SQL", fmt::format("topic {} is missing, but topics of jobs exist", kSqlCatalogTopic),
                        std::string(kLostCatalogAdvice), kJobCheck});
  }
}

void check_sql_members(const Result<placement::GroupDescription>& group, const std::set<BrokerId>& brokers, Findings& findings) {
  if (!group) {
    findings.push_back(not_checked("SQL", "cannot check which nodes run jobs: " + reason_of(group.error()),
                                   "this needs the Describe permission on the cluster"));
    return;
  }
  for (const BrokerId id : brokers) {
    if (std::ranges::contains(group->placement.members, std::to_string(id.value()))) continue;
    findings.push_back(
        {Severity::kWarning, fmt::format("broker {}", id.value()),
         "runs no shared SQL jobs: its own objects conflict with the shared catalog, or its SQL process is not running",
         "see the node's log, and \"A node's objects are not in the shared catalog\" in docs/runbooks.md"});
  }
}

}  // namespace weir::admin
