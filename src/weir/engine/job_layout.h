// Which parts share a job, and what each job must run. Pure.
//
// Invariants after normalize_jobs()
//   - a job either runs or is stopped as a whole: paused parts, with the parts that read them, are in jobs of their own
//   - invalid parts are in jobs of their own, so that no running job overwrites their state
//   - no job follows itself through other jobs: each waits for the jobs that it follows before it stores an epoch
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "weir/base/function_ref.h"
#include "weir/engine/objects.h"
#include "weir/engine/visible_objects.h"

namespace weir::engine {

struct PauseReason {
  Error error;
  bool names_state = true;  // the message itself says that the object is paused; the message of a memory limit does not
};
using PauseReasons = std::map<std::string, PauseReason, std::less<>>;  // by dataflow

struct JobSpec {
  std::vector<DataflowDefinition> dataflows;  // each after the parts that it reads. Empty: its parts are invalid
  std::vector<streams::SourceDefinition> sources;
  std::vector<streams::ViewLayout> inputs;  // views of other jobs
  PauseReasons paused;                      // why each part is stopped; empty: the job runs
};

std::map<uint64_t, JobSpec> jobs_of(const Objects& objects);

// Moves the chosen parts, and the parts of the same job that read them, to a new job. No effect on a job that they make up whole.
void split_off(Objects& objects, FunctionRef<bool(uint64_t job, const DataflowDefinition& dataflow)> is_chosen);
void normalize_jobs(Objects& objects);

// For each job that `next` adds by a split, the job of `before` that has its state. `fresh`: parts that have no state.
std::map<uint64_t, uint64_t> split_origins(const Objects& before, const Objects& next, const Names& fresh);

}  // namespace weir::engine
