// Creates, initializes and deletes the topics of jobs, and records that in the catalog. Every step may be repeated, by any
// member.
#pragma once

#include <map>
#include <memory>
#include <utility>

#include "weir/engine/failover/shared_catalog.h"
#include "weir/engine/job/job_manager.h"

namespace weir::engine {

class JobTopics {
 public:
  JobTopics(EngineContext& context, JobManager& jobs, SharedCatalog& catalog, const TopicNames& names, const std::string& member)
      : context_(context), jobs_(jobs), catalog_(catalog), names_(names), member_(member) {}

  chain::LogTopic topic_of(uint64_t id, const JobRecord& record) const { return {names_.job(id), record.topic_id, record.start}; }

  // Writes the first state of a job, as its seed describes. The origins are fenced.
  Task<Result<void>> initialize(uint64_t id, std::shared_ptr<const JobSpec> spec, runtime::StopToken stop);
  // Writes the state of a stopped job to a new topic, after `lost` was deleted.
  Task<Result<void>> rewrite(uint64_t id, RunningJob* job, chain::LogTopic lost, runtime::StopToken stop);
  // Deletes the topic of a job that has no objects, waits for `delay`, and removes the job from the catalog.
  Task<Result<void>> remove(uint64_t id, Duration delay, runtime::StopToken stop);
  // Aborts the transactions that the job's dropped sinks have left open.
  Task<void> abort_dropped_transactions(uint64_t id, runtime::StopToken stop);
  // Deletes the topics of removed jobs, which a member can leave behind if it stops while it initializes one.
  Task<Result<void>> remove_leftovers(runtime::StopToken stop);

 private:
  client::Patience request_patience(runtime::StopToken stop) const;
  // Nullopt if the job never had state.
  std::optional<chain::LogTopic> origin_topic(uint64_t id) const;
  Task<Result<chain::LogTopic>> write_seed(chain::LogTopic topic, JobSeed seed, const JobSpec* spec, runtime::StopToken stop);
  Task<Result<void>> inherit(RunningJob* job, ObjectEntry predecessor, runtime::StopToken stop);
  Task<Result<void>> record_topic(uint64_t id, Uuid previous, chain::LogTopic topic, runtime::StopToken stop);
  Task<Result<void>> delete_topic(uint64_t id, runtime::StopToken stop);

  EngineContext& context_;
  JobManager& jobs_;
  SharedCatalog& catalog_;
  const TopicNames& names_;
  const std::string& member_;
  // The topics that wait to be recorded, by job, with the ID that each replaces. One change of the catalog records all.
  std::map<uint64_t, std::pair<Uuid, chain::LogTopic>> unrecorded_;
};

}  // namespace weir::engine
