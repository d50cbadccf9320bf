// Publishes the status of the jobs that this member owns, and knows the status that the other members have published.
//
// Owner: Failover, on the engine's shard.
//
// Invariants:
// - A report is written only if it differs from this member's record in the topic, so a lost record is written again.
// - That happens at most once a second for each workload, unless a statement may be waiting for it.
//
// A co_await invalidates the pointers that it returns.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "weir/engine/failover/job_scheduler.h"
#include "weir/engine/failover/shared_sources.h"

namespace weir::engine {

class JobReports {
 public:
  JobReports(EngineContext& context, const JobManager& jobs, StatusTopic& topic, const JobScheduler& scheduler,
             const SharedSources& sources)
      : context_(context), jobs_(jobs), topic_(topic), scheduler_(scheduler), sources_(sources) {}

  // Runs from Failover::activate() until `stop`.
  Task<void> run(runtime::StopToken stop);
  // Called when the topic, the placement or the status of a replica may have changed.
  void wake() { woken_.set(); }
  // The highest JobReplica::applied_revision() that an owner of the job has published; 0 if there is none.
  uint64_t applied_revision(uint64_t job) const;

  // What `member` has published; null if nothing.
  const JobReport* find(std::string_view workload, std::string_view member) const { return topic_.report(workload, member); }
  // Whether the reports may be outdated, because their topic cannot be read.
  bool is_unavailable() const { return topic_.is_unavailable(); }
  // These three are described in job/deployment_status.h.
  const ObjectReport* published(uint64_t job, std::string_view name) const;
  std::optional<connect::Status> source_status(std::string_view name) const;
  Task<const JobSpec*> request_report(uint64_t job, std::string flushed_sink, runtime::StopToken stop);

 private:
  using Records = std::vector<StatusTopic::Record>;
  // The requests for reports of a job that runs here, by their offsets.
  struct Requests {
    int64_t answered = -1;
    int64_t pending = -1;
    uint64_t epoch = 0;  // that the job must reach to answer `pending`
  };

  static Task<void> follow_topic(JobReports* self, runtime::StopToken stop) { return self->topic_.run(std::move(stop)); }
  const JobReport* of_owner(std::string_view workload) const;
  bool answer_requests();
  JobReport report_of_replica(uint64_t id, const JobReplica& replica, const JobReport* published) const;
  void add_if_changed(const std::string& workload, JobReport report, Records& records) const;
  Records changes(bool is_due) const;
  void add_tombstones(const std::set<std::string>& existing, const std::set<std::string>& own, Records& records) const;

  EngineContext& context_;
  const JobManager& jobs_;
  StatusTopic& topic_;
  const JobScheduler& scheduler_;
  const SharedSources& sources_;
  std::map<uint64_t, Requests> requests_;
  runtime::Event woken_;
  runtime::TaskGroup tasks_{context_.env.executor};
};

}  // namespace weir::engine
