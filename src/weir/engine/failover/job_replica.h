// This member's copy of one job whose state is in a topic. Its task brings the copy to the target that the scheduler sets.
//
//   no job --open--> following --take over--> taken over --catalog is current--> running
//      ^-------------------- close: the role or the spec has changed, or it was fenced --+
//
// Owner: JobScheduler, on the engine's shard.
//
// Invariants:
// - A job runs only with a catalog that was read after its takeover. A member with an older catalog is therefore either fenced by
//   the job that starts from this one's state, or learns that it must not run.
// - While the job runs, JobManager owns it.
#pragma once

#include <memory>
#include <optional>

#include "weir/engine/failover/job_topics.h"

namespace weir::engine {

enum class JobRole : uint8_t { kNone, kReader, kStandby, kOwner };

struct ReplicaTarget {
  JobRole role = JobRole::kNone;
  std::shared_ptr<const JobSpec> spec = {};  // null if the job has no objects any more
  JobRecord record = {};
  uint64_t objects_revision = 0;  // of the catalog
  uint64_t generation = 0;        // of the placement
  bool is_connected = false;      // to the group
  bool awaits_release = false;    // the previous owner is handing the job over
  bool may_initialize = false;
  bool may_be_lost = false;  // a standby reports that the topic was deleted
};

// What the replicas of a member share.
struct ReplicaServices {
  EngineContext& context;
  JobManager& jobs;
  SharedCatalog& catalog;
  JobTopics& topics;
  const std::string& member;
  Callback<> on_change;           // the status of a replica may have changed
  uint64_t objects_revision = 0;  // of the catalog that the objects of `jobs` were planned from
  bool needs_rebalance = false;
  // The objects of jobs that keep crashing their owners, with the reason. To be paused.
  std::map<std::string, std::string> crashed = {};
  uint64_t takeovers = 0;  // from owners that had not released their jobs
  uint64_t opened_jobs = 0;
  MonoTime next_suspect_at = {};  // such jobs start one at a time
};

class JobReplica {
 public:
  JobReplica(ReplicaServices& services, uint64_t id) : services_(services), id_(id) {}

  // Returns once the target has no role and the job is closed.
  static Task<void> run(JobReplica* self);
  void set_target(ReplicaTarget target);
  // Opens the job again from its last stored epoch.
  void restart();

  JobRole role() const { return target_.role; }
  bool is_finished() const { return is_finished_; }
  // Null while the job is being opened.
  const RunningJob* job() const { return job_; }
  bool has_taken_over() const { return phase_ != Phase::kFollowing; }
  // Whether the job has all tables and is close to the end of its log.
  bool is_hot() const { return is_hot_; }
  // Whether this program cannot plan the job or read its state.
  bool is_declined() const { return is_declined_; }
  // The JobRecord::revision that the job runs with, as its owner; otherwise 0.
  uint64_t applied_revision() const { return applied_revision_; }
  // The error of the last step, which is being retried.
  const std::optional<Error>& error() const { return error_; }

 private:
  enum class Phase : uint8_t { kFollowing, kTakenOver, kRunning };

  MonoTime now() const { return services_.context.env.executor.now(); }
  chain::LogTopic topic() const { return services_.topics.topic_of(id_, target_.record); }
  bool is_owner() const { return target_.role == JobRole::kOwner; }
  bool may_take_over() const;
  bool must_close() const;
  void on_job_changed();

  Task<Result<void>> step();
  Task<Result<void>> wait_for_change(Deadline deadline = Deadline::never());
  Task<Result<void>> open();
  Task<Result<void>> report_failure();
  Task<Result<void>> follow();
  Task<Result<void>> take_over();
  void start();
  Task<Result<void>> maintain();
  Task<Result<void>> update_record();
  Task<void> flush_ending_sinks();
  Task<void> close();

  ReplicaServices& services_;
  const uint64_t id_;
  ReplicaTarget target_;
  runtime::StopSource changed_;  // ends a step that only waits or follows
  runtime::StopSource aborted_;  // ends any step

  RunningJob* job_ = nullptr;             // `follower_`, or owned by JobManager
  std::unique_ptr<RunningJob> follower_;  // null while the job runs
  JobStorage storage_;                    // of the job that is open or being opened
  RetainedStatePtr retained_;             // from close() until the next step
  Phase phase_ = Phase::kFollowing;
  bool needs_reopen_ = false;
  bool is_following_ended_ = false;  // its topic was lost
  bool is_hot_ = false;
  bool is_declined_ = false;
  bool is_compacted_ = false;
  bool is_finished_ = false;
  bool has_read_catalog_ = false;   // to its end, after the takeover
  uint64_t required_revision_ = 0;  // of the catalog after the takeover
  uint64_t applied_revision_ = 0;
  uint64_t resumes_ = 0;            // JobRecord::resumes, as last seen
  uint64_t fenced_generation_ = 0;  // another takeover needs a later placement
  MonoTime reopen_at_;              // of a job that could not be opened
  // Until then the previous owner may still send. Nullopt if this member has not owned the job.
  std::optional<MonoTime> previous_lease_end_;
  std::optional<Error> error_;
};

}  // namespace weir::engine
