// The interface of the background task that sends a sink's records to its topic and retries errors.
//
// Owner: the object that owns the job.
//
// Shard: runs on the job's shard.
#pragma once

#include <cstdint>
#include <optional>

#include "weir/base/error.h"
#include "weir/runtime/stop.h"
#include "weir/runtime/task.h"

namespace weir::streams {

class SinkWriter {
 public:
  virtual ~SinkWriter() = default;
  // Runs until `stop`.
  virtual runtime::Task<void> run(runtime::StopToken stop) = 0;
  // The error that currently stalls the writer. Brief retriable errors are not reported.
  virtual std::optional<Error> transient_error() const = 0;
  // The wall clock time since which a writer to a topic has had such errors without interruption; otherwise 0.
  virtual int64_t failing_since_ms() const { return 0; }
};

}  // namespace weir::streams
