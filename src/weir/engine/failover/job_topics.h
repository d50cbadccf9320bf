// Creates, initializes and deletes the topics of jobs, and records that in the catalog. Every step may be repeated, by any
// member.
#pragma once

#include <map>
#include <memory>
#include <utility>

#include "weir/engine/failover/shared_catalog.h"
#include "weir/engine/job/job_manager.h"

namespace weir::engine {

using RetainedStatePtr = std::shared_ptr<const streams::RetainedState>;

class JobTopics {
 public:
  JobTopics(EngineContext& context, JobManager& jobs, SharedCatalog& catalog, const TopicNames& names, const std::string& member)
      : context_(context), jobs_(jobs), catalog_(catalog), names_(names), member_(member) {}

  chain::LogTopic topic_of(uint64_t id, const JobRecord& record) const { return {names_.job(id), record.topic_id, record.start}; }

  // The jobs that have yet to get their first state from `origin`, which does not run until then.
  JobIds jobs_seeded_from(uint64_t origin) const;
  // Lets initialize() of these jobs use the tables of `origin`, which this member has owned and released, instead of its log.
  void offer_state(const JobIds& seeded, uint64_t origin, const RetainedStatePtr& retained);
  // Frees the offered tables that no job is waiting for.
  void drop_unused_offers();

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
  using Offers = std::map<uint64_t, RetainedStatePtr>;  // by origin
  struct NewJob {
    uint64_t id;
    chain::LogTopic topic;
    JobSeed seed;
    std::shared_ptr<const JobSpec> spec;
    Offers offers = {};

    RetainedStatePtr offer_of(uint64_t origin) const { return offers.contains(origin) ? offers.at(origin) : nullptr; }
  };

  client::Patience request_patience(runtime::StopToken stop) const;
  // Nullopt if the job never had state.
  std::optional<chain::LogTopic> origin_topic(uint64_t id) const;
  Task<Result<chain::LogTopic>> write_seed(NewJob job, runtime::StopToken stop);
  Task<Result<chain::LogTopic>> copy_origin_log(const NewJob* job, runtime::StopToken stop);
  Task<Result<chain::LogTopic>> transfer_state(const NewJob* job, runtime::StopToken stop);
  Task<Result<void>> record_failed_conversion(uint64_t id, std::string reason, runtime::StopToken stop);
  Task<Result<chain::LogTopic>> write_inherited_state(const NewJob* next, runtime::StopToken stop);
  Task<Result<void>> inherit(RunningJob* job, ObjectEntry predecessor, RetainedStatePtr retained, runtime::StopToken stop);
  Task<Result<void>> record_topic(uint64_t id, Uuid previous, chain::LogTopic topic, runtime::StopToken stop);
  Task<Result<void>> delete_topic(uint64_t id, runtime::StopToken stop);

  EngineContext& context_;
  JobManager& jobs_;
  SharedCatalog& catalog_;
  const TopicNames& names_;
  const std::string& member_;
  std::map<uint64_t, Offers> offers_;  // by new job. Only its first attempt uses them
  // The topics that wait to be recorded, by job, with the ID that each replaces. One change of the catalog records all.
  std::map<uint64_t, std::pair<Uuid, chain::LogTopic>> unrecorded_;
};

}  // namespace weir::engine
