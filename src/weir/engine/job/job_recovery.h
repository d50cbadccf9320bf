// Lets a job whose state predates a recovery follow it, and lists what that means for its objects. Performs no I/O.
#pragma once

#include <vector>

#include "weir/engine/job/job_layout.h"
#include "weir/protocol/weir/recovery_state.h"
#include "weir/streams/job/job.h"
#include "weir/streams/sink/topic_sink.h"

namespace weir::engine {

// Call it before the job and its writers run. `sinks` includes those of late records. `forked_by` is JobRecord::forked_by.
// Returns the entries with the effects.
TextMap follow_recoveries(const Recoveries& known, const JobSpec& spec, uint64_t forked_by, streams::Job& job,
                          const std::vector<streams::TopicSink*>& sinks);

}  // namespace weir::engine
