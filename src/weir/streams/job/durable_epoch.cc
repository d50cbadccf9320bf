#include "weir/streams/job/durable_epoch.h"

#include "weir/streams/job/durable_epoch_tracker.h"
#include "weir/streams/job/job.h"

namespace weir::streams {

uint64_t next_epoch_of(const Job& job) { return job.status().frontier.epoch + 1; }

bool has_job_ended(const Job& job) { return job.durable_epoch_tracker()->is_lost(UINT64_MAX); }

Task<Result<void>> make_epoch_durable(runtime::Executor* executor, Job* job, uint64_t epoch, Deadline deadline,
                                      runtime::StopToken stop) {
  DurableEpochTracker& tracker = *job->durable_epoch_tracker();
  tracker.request(epoch);
  while (tracker.durable_epoch() < epoch) {
    if (tracker.is_lost(epoch)) co_return fail(ErrorCode::kUnavailable, "the job has stopped");
    WEIR_CO_CHECK(co_await tracker.changes().wait(*executor, deadline, stop));
  }
  co_return Result<void>();
}

}  // namespace weir::streams
