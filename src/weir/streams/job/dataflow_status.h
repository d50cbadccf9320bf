// How complete the result of one part is: how far it has read, and which rows it lacks. Pure values.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "weir/base/error.h"
#include "weir/streams/watermark.h"

namespace weir::streams {

// Input rows that do not count in a result, for one kind of reason.
struct RowIssue {
  enum class Kind : uint8_t {
    kSkipped,  // records that do not match the source's schema
    kLate,     // their windows were closed
    kFailed,   // an expression failed for them
  };
  Kind kind = Kind::kSkipped;
  int64_t count = 0;
  std::string reason = {};    // of the last one; may quote the record
  std::string location = {};  // of the last one: "topic \"sales\", partition 0, offset 73"; empty: not known
  std::string view = {};      // the view that it is inherited from; empty: the part itself
};

struct DataflowStatus {
  Watermark watermark = Watermark::unknown();
  std::vector<RowIssue> issues = {};  // since the part was created; only those with a count
  int64_t behind_records = -1;        // to the ends of its own topics; -1: not known yet
  bool is_catching_up = true;         // its result has not reached the ends that its topics had a few seconds ago
  std::optional<Error> failure = {};  // why it does not advance
};

}  // namespace weir::streams
