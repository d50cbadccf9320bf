// The completeness of one dataflow's result: its progress, and the rows that it omits.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "weir/base/error.h"
#include "weir/streams/watermark.h"

namespace weir::streams {

// The input rows that are missing from a result for one kind of reason.
struct RowIssue {
  enum class Kind : uint8_t {
    kSkipped,  // records that do not match the source's schema, or have no time for a window
    kLate,     // their windows were closed
    kFailed,   // an expression failed on them
  };
  Kind kind = Kind::kSkipped;
  int64_t count = 0;
  std::string reason = {};    // why the last row was omitted; may quote the record
  std::string location = {};  // the last row's origin: "topic \"sales\", partition 0, offset 73"; empty if unknown
  std::string view = {};      // the upstream view that it is inherited from; empty for the dataflow itself
};

struct DataflowStatus {
  Watermark watermark = Watermark::unknown();
  std::vector<RowIssue> issues = {};  // the nonzero counts since the dataflow was created
  int64_t records_lag = -1;           // the lag on its own topics; -1 if not known yet
  bool is_catching_up = true;         // the result has not reached the end offsets of a few seconds ago
  std::optional<Error> failure = {};  // why it does not advance
};

}  // namespace weir::streams
