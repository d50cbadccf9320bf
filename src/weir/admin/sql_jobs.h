// Where the SQL jobs of a cluster run, and the checks of their failover. The checks perform no I/O.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "weir/admin/findings.h"
#include "weir/placement/describe_group.h"

namespace weir::admin {

// A standby is reported at this lag, in records of the job's topic. A busy job writes about ten per second.
inline constexpr int64_t kStandbyLagMax = 1000;

// A row of SHOW JOBS. An unknown number is -1.
struct SqlJob {
  std::string job;  // "3", "source shop"
  std::vector<std::string> objects = {};
  std::string state = {};  // empty if unknown
  std::string owner = {};  // empty if there is none
  std::vector<std::string> standbys = {};
  int64_t lag_records = -1;
  int64_t standby_lag_records = -1;
  std::string reason = {};
  bool wants_standby = false;
};

struct SqlJobs {
  std::vector<SqlJob> jobs = {};
  std::string warning = {};  // about all of them; one per line
  bool has_catalog_failure = false;
};

// Whether the nodes keep SQL objects in topics, as far as the caller may describe those.
bool has_shared_sql(const std::vector<client::TopicPtr>& topics);
client::Task<Result<placement::GroupDescription>> describe_sql_group(client::Cluster* cluster);
// The jobs without their lag. Those that run together share one entry, "3, 4".
SqlJobs jobs_of_group(const placement::GroupDescription& group);
// Returns "job 3 (revenue, fraud)" or "source shop".
std::string job_text(const SqlJob& job);

// `nodes` is the number of nodes that are up.
void check_sql_jobs(const SqlJobs& jobs, size_t nodes, Findings& findings);
// Checks the topics of the catalog and the jobs. `nodes` includes those that are down.
void check_sql_topics(const std::vector<client::TopicPtr>& topics, size_t nodes, Findings& findings);
// Reports the brokers that are up but do not take part in the group, such as those whose objects conflict with the catalog.
void check_sql_members(const Result<placement::GroupDescription>& group, const std::set<BrokerId>& brokers, Findings& findings);

}  // namespace weir::admin
