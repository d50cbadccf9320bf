// Lets a task outside a job's loop wait until its changes to the job's tables are durable.
//
// Shard: runs on the job's shard.
#pragma once

#include <cstdint>

#include "weir/base/error.h"
#include "weir/runtime/executor.h"
#include "weir/runtime/stop.h"
#include "weir/runtime/task.h"

namespace weir::streams {

class Job;

// The first epoch that is certain to include all changes made so far.
uint64_t next_epoch_of(const Job& job);
// Whether Job::run() has ended, so that no further epoch becomes durable.
bool has_job_ended(const Job& job);

// Makes the job store `epoch` at once, even if it is empty. With a state topic, success also proves that this process was the
// owner after the previous epoch. Errors: kUnavailable if the job has ended; kDeadlineExceeded; kCancelled.
runtime::Task<Result<void>> make_epoch_durable(runtime::Executor* executor, Job* job, uint64_t epoch, Deadline deadline,
                                               runtime::StopToken stop);

}  // namespace weir::streams
