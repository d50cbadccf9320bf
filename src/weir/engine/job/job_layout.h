// Assigns dataflows to jobs, and derives what each job must run. Performs no I/O.
//
// Invariants: after normalize_jobs(),
// - a job either runs or is stopped as a whole: paused dataflows and their readers are in jobs of their own;
// - invalid dataflows are in jobs of their own, so that no running job overwrites their state;
// - the frozen dataflows of each edit are in jobs of their own, so that a name means one version within a job;
// - jobs do not subscribe to each other in a cycle, because each waits for its upstream jobs before it stores an epoch.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "weir/base/function_ref.h"
#include "weir/engine/catalog/objects.h"
#include "weir/engine/catalog/visible_objects.h"
#include "weir/protocol/weir/recovery_state.h"

namespace weir::engine {

struct PauseReason {
  Error error;
  bool mentions_pause = true;  // whether the error message already says "paused"; false for memory limit errors
};
using PauseReasons = std::map<std::string, PauseReason, std::less<>>;  // keyed by dataflow name

struct JobSpec {
  std::vector<DataflowDefinition> dataflows;  // in dependency order; empty if the job's dataflows are invalid
  std::vector<streams::SourceDefinition> sources;
  std::vector<streams::ViewLayout> inputs;  // views of other jobs
  PauseReasons paused;                      // empty if the job runs
  streams::ResumeRequests resumes = {};
  Names lost_states = {};         // the dataflows with ObjectEntry::has_lost_state
  StateHistory history = {};      // where the dataflows began to read, and the earliest time at which one was built
  bool has_owner = false;         // a dataflow runs with the permissions of a user or a role
  bool was_unauthorized = false;  // see ObjectEntry
};

// The offsets at which the job must begin in the partitions that it has not read yet. Empty if a recovery has changed them.
std::vector<TopicOffsets> first_offsets_of(const JobSpec& job, const Recoveries& recoveries);

std::map<uint64_t, JobSpec> jobs_of(const Objects& objects);
std::map<uint64_t, JobSpec> jobs_of(const Objects& objects, FunctionRef<bool(uint64_t job)> is_wanted);

// Moves the chosen dataflows, and their readers in the same job, to a new job. Does nothing if that would move the whole job.
void isolate_dataflows(Objects& objects, FunctionRef<bool(uint64_t job, const DataflowDefinition& dataflow)> is_chosen);
void normalize_jobs(Objects& objects);

// Maps each job that `next` adds by a split or a takeover to the job of `before` that has its state.
std::map<uint64_t, JobOrigin> job_origins(const Objects& before, const Objects& next);
// The job whose version of `view` the job `id` reads. 0 if there is none, or if the job has to wait for another version.
uint64_t upstream_job(const Objects& objects, uint64_t id, const JobSpec& job, std::string_view view);

}  // namespace weir::engine
