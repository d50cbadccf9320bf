// The status of a job whose state is in a topic.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "weir/base/error.h"
#include "weir/base/time.h"

namespace weir::streams {

struct ReplicaStatus {
  bool is_released = true;  // no owner has taken over since the last release
  // The takeovers, without a release before them, since an owner last ran the job for ten seconds.
  int failed_takeovers = 0;
  bool is_fenced = false;                     // this job was the owner until another took over
  bool is_lost = false;                       // the topic was deleted or replaced, or has no complete state
  int64_t lag = -1;                           // of a follower, in records of the topic; -1 if unknown
  std::optional<MonoTime> at_end_since = {};  // when a follower last had no lag
  std::optional<Error> transient_error = {};  // why the topic cannot be reached
  MonoTime trimmed_at = {};                   // the log must stay open until then, to delete what it has compacted
};

}  // namespace weir::streams
