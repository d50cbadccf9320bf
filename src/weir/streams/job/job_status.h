// The status that a job reports about itself or about one of its dataflows.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "weir/base/error.h"
#include "weir/streams/frontier.h"
#include "weir/streams/job/dataflow_status.h"

namespace weir::streams {

// A dataflow that has stopped while the rest of its job continues.
struct StoppedDataflowStatus {
  std::string name;
  std::string reason;  // a message for the user
};

// Describes the dataflow that stopped its job by exceeding a memory limit.
struct OverLimit {
  std::string dataflow;
  std::string reason;            // a message for the user, from MemoryOverrun::describe()
  uint64_t bytes = 0;            // the minimum memory that the dataflow needs to continue
  bool is_budget_limit = false;  // if false, the limit was JobOptions::memory_max
};

// What an alert waits for.
struct AlertProgress {
  uint64_t waiting_rows = 0;    // input that its clock has not reached, and that it has therefore not evaluated
  TimestampUs waits_until = 0;  // when the first of them is due; 0 if that is unknown
  bool has_event_time = false;  // otherwise it follows the wall clock
  bool is_held = false;         // see Frontier
  bool is_stopped = false;
};

struct JobStatus {
  Frontier frontier;  // the frontier of the last published epoch
  uint64_t durable_epoch = 0;
  uint64_t records = 0;         // total since startup
  uint64_t late_rows = 0;       // skipped because their windows had closed
  uint64_t tombstones = 0;      // records without a value
  uint64_t bad_records = 0;     // skipped because they could not be decoded
  std::string last_bad_record;  // "shop.events 3:4181020: " and the reason
  int64_t records_lag = -1;     // the lag on all topics; -1 if not known yet
  uint64_t state_bytes = 0;
  std::vector<StoppedDataflowStatus> stopped;
  std::optional<Error> failure;         // the error that blocks the job
  std::optional<OverLimit> over_limit;  // published rows stay readable; a new Job continues from the last stored epoch
  // The topic that caused run() to fail, because it was recreated or its records were deleted before they were read.
  std::string failed_topic = {};
  bool is_catching_up = false;        // as in DataflowStatus
  std::vector<RowIssue> issues = {};  // set only by status(dataflow)
  uint64_t spilled_bytes = 0;
  std::vector<SourceTime> sources = {};           // set only by status(dataflow)
  AlertProgress alert = {};                       // set by the engine
  std::vector<InputWarning> input_warnings = {};  // set only by status(dataflow)
  uint64_t input_epoch = 0;                       // see InputControl
  std::vector<size_t> bad_columns = {};           // see SourceCounts
  int64_t failing_since_ms = 0;                   // set by the engine: since when deliveries have been failing; otherwise 0
};

}  // namespace weir::streams
