// The completeness of one dataflow's result: its progress, and the rows that it omits.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "weir/base/error.h"
#include "weir/streams/watermark.h"

namespace weir::streams {

// Counts the input rows that were omitted from a result for one category of reasons.
struct RowIssue {
  enum class Kind : uint8_t {
    kSkipped,  // records that do not match the source's schema, or have no time for a window
    kLate,     // rows whose windows had already closed
    kFailed,   // rows for which an expression raised an error
    // These count gaps instead of rows.
    kInputGap,   // reading continued at another position, because a topic lost records or was replaced
    kOutputGap,  // the topic of a sink lost acknowledged records
    kDoubt,      // the newest change event fails a check that its source does not enforce; the count is 1
  };
  Kind kind = Kind::kSkipped;
  int64_t count = 0;
  std::string reason = {};      // why the last row was omitted; may quote the record
  std::string location = {};    // the last row's origin: "topic \"sales\", partition 0, offset 73"; empty if unknown
  std::string view = {};        // the upstream view that omitted the rows; empty for this dataflow
  int64_t unreadable_keys = 0;  // kSkipped: the keys whose newest record was skipped (unreadable_keys.h)
};

// The event time of one source, as a dataflow sees it.
struct SourceTime {
  std::string source;
  TimestampUs watermark = kNoTime;
  TimestampUs idle_clock = kNoTime;  // equals the watermark unless `is_idle`
  bool is_idle = false;              // all partitions are idle
  int32_t partition = -1;            // the active partition with the oldest event time; -1 if there is none
  int64_t held_back_us = 0;          // how far it keeps the watermark behind that of the newest partition
  bool is_stalled = false;           // that has been an hour or more for some seconds, although the source has caught up
};

// Why a dataflow waits for its input, or cannot rely on it.
struct InputWarning {
  std::string summary;      // continues a sentence, and names no object
  std::string detail = {};  // for the owner
  friend bool operator==(const InputWarning&, const InputWarning&) = default;
};
inline void add_input_warning(std::vector<InputWarning>& warnings, InputWarning warning) {
  if (std::ranges::count(warnings, warning) == 0) warnings.push_back(std::move(warning));
}

// The first record of a partition to which an edited definition applies.
struct EditOffset {
  std::string topic;
  int32_t partition = 0;
  int64_t offset = 0;
};

struct DataflowStatus {
  Watermark watermark = Watermark::unknown();
  std::vector<RowIssue> issues = {};     // the nonzero counts since the dataflow was created
  int64_t records_lag = -1;              // the lag on the dataflow's topics; -1 if not known yet
  bool is_catching_up = true;            // the result has not reached the end offsets of a few seconds ago
  std::optional<Error> failure = {};     // the error that blocks the dataflow
  std::vector<SourceTime> sources = {};  // sorted by name; includes the sources of upstream views
  std::vector<InputWarning> input_warnings = {};
  std::vector<EditOffset> edit_offsets = {};  // of the last edit that applied only from then on
};

}  // namespace weir::streams
