// Who carries the records of a sink to its topic, and waits out what is in the way.
//
// Owner    who owns the job. Shard    the job's.
#pragma once

#include <optional>

#include "weir/base/error.h"
#include "weir/runtime/stop.h"
#include "weir/runtime/task.h"

namespace weir::streams {

class SinkWriter {
 public:
  virtual ~SinkWriter() = default;
  // Until `stop`.
  virtual runtime::Task<void> run(runtime::StopToken stop) = 0;
  // What it waits for, if that is worth telling.
  virtual std::optional<Error> transient_error() const = 0;
};

}  // namespace weir::streams
