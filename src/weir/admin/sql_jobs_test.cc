#include "weir/admin/sql_jobs.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace weir::admin {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

std::vector<std::string> sql_problems(const Findings& findings) {
  std::vector<std::string> texts;
  for (const Finding& one : findings) {
    if (one.severity != Severity::kOk) texts.push_back((one.severity == Severity::kError ? "error: " : "") + one.what);
  }
  return texts;
}

// Property: each threat to a job's failover is reported with the job's objects. Fails if one is silent, or if a job that cannot
// have a standby is reported.
TEST(SqlJobChecks, reports_owners_and_standbys) {
  const auto check = [](SqlJob job, size_t nodes) {
    Findings findings;
    check_sql_jobs({.jobs = {std::move(job)}}, nodes, findings);
    return sql_problems(findings);
  };
  SqlJob job{.job = "3", .objects = {"revenue", "fraud"}, .state = "running", .owner = "1", .wants_standby = true};
  EXPECT_THAT(check(job, 1), ElementsAre());
  EXPECT_THAT(check(job, 2), ElementsAre(HasSubstr("no standby for job 3 (revenue, fraud)")));
  job.standbys = {"2"};
  EXPECT_THAT(check(job, 2), ElementsAre(HasSubstr("on node 2 has not loaded the state")));
  job.standby_lag_records = kStandbyLagMax - 1;
  EXPECT_THAT(check(job, 2), ElementsAre());
  job.standby_lag_records = kStandbyLagMax;
  EXPECT_THAT(check(job, 2), ElementsAre(HasSubstr("on node 2 lags by")));
  job.state = "unassigned";
  EXPECT_THAT(check(job, 2), ElementsAre(HasSubstr("error: job 3 (revenue, fraud) is not running")));
}

// Property: SQL topics are compared with the replicas that the cluster allows. Fails if a single node is reported, or a topic
// that accepts no writes is only a warning.
TEST(SqlJobChecks, reports_replicas_and_a_lost_catalog) {
  const auto check = [](std::string name, int replicas, int in_sync, size_t nodes) {
    client::Partition partition{PartitionIndex(0), BrokerId(1), {}, {}, {}, {}};
    partition.replicas.assign(replicas, BrokerId(1));
    partition.isr.assign(in_sync, BrokerId(1));
    Findings findings;
    check_sql_topics({std::make_shared<client::Topic>(client::Topic{std::move(name), {}, true, {partition}, {}})}, nodes,
                     findings);
    return sql_problems(findings);
  };
  EXPECT_THAT(check("__weir_sql_catalog", 1, 1, 1), ElementsAre());
  EXPECT_THAT(check("__weir_sql_catalog", 3, 3, 5), ElementsAre());
  EXPECT_THAT(check("__weir_sql_catalog", 1, 1, 3), ElementsAre(HasSubstr("__weir_sql_catalog (1 of 3)")));
  EXPECT_THAT(check("__weir_sql_catalog", 3, 1, 3), ElementsAre(HasSubstr("error: too few in-sync replicas")));
  EXPECT_THAT(check("__weir_sql_job_1", 3, 3, 3), ElementsAre(HasSubstr("error: topic __weir_sql_catalog is missing")));
}

}  // namespace
}  // namespace weir::admin
