// Publishes the status of the jobs that this member owns, and knows the status that the other members have published.
//
// Owner: Engine, on its shard. While the state is in the directory, it knows no reports.
//
// Invariants:
// - A report is written only if it differs from this member's record in the topic, so a lost record is written again.
// - That happens at most once a second for each workload, unless a statement may be waiting for it.
// - A co_await invalidates the pointers that it returns.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "weir/engine/job/job_manager.h"
#include "weir/engine/job/job_report.h"

namespace weir::engine {

class JobReports {
 public:
  JobReports(EngineContext& context, const ObjectStore& store, const JobManager& jobs);
  ~JobReports();

  // Runs from Failover::activate() until `stop`.
  Task<void> run(runtime::StopToken stop);
  // Called when the placement or the status of a replica may have changed.
  void on_replicas_changed();
  // The highest JobReplica::applied_revision() that an owner of the job has published; 0 if there is none.
  uint64_t applied_revision(uint64_t job) const;

  // What `member` has published; null if nothing.
  const JobReport* find(std::string_view workload, std::string_view member) const;
  // What the owner has published about an object of the job; until it runs the job, what the last owner has. Null if this process
  // runs the job, or if nothing is known.
  const ObjectReport* remote_object(uint64_t job, std::string_view name) const;
  // The same, for the job that serves the object.
  const ObjectReport* remote_object(std::string_view name) const;
  // Like remote_object(), or the report of the job that runs here. Nullopt unless the job has a dataflow for the object.
  std::optional<ObjectReport> object(std::string_view name) const;
  // The dataflow that object() describes, or null.
  const DataflowDefinition* serving_dataflow(std::string_view name) const;
  // Like remote_object(), for a source with a connector.
  std::optional<connect::Status> source_status(std::string_view name) const;
  // Whether the reports may be outdated, because their topic cannot be read.
  bool is_unavailable() const;
  const EngineContext& context() const;

  // Makes the owner store what it has computed, and waits for a report that reflects all changes that the job's upstream views
  // had at the time of the call. Returns false if there is none after a few seconds.
  Task<bool> request_report(uint64_t job, runtime::StopToken stop);

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace weir::engine
