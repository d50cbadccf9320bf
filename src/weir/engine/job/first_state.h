// Writes the first state of a job that is split from another, or whose dataflows continue from those of another.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "weir/engine/job/job_manager.h"

namespace weir::engine {

struct FirstState {
  JobSpec spec;
  JobStorage storage;                        // an empty directory, or a topic that is not initialized
  std::vector<ContinuedDataflow> continued;  // see JobOrigin
  JobStorage origin;                         // no job runs there
  // The tables of the origin. If null, those that are needed are read from its log.
  std::shared_ptr<const streams::RetainedState> retained;
  std::string member = {};  // this process, which takes over the origin's topic in order to read it
};

// Returns `storage.topic` with its start offset. The origin's state does not change. Errors: those of Job::read_state() and
// Job::write_first_state().
Task<Result<chain::LogTopic>> write_first_state(EngineContext* context, JobManager* jobs, FirstState first,
                                                runtime::StopToken stop);

}  // namespace weir::engine
