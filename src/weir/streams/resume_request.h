// A user's permission for a dataflow to continue across the gaps that its topics have now (ALTER ... RESUME).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace weir::streams {

// RESUME FROM: where reading continues in the partitions that have a gap.
struct ResumePosition {
  enum class Kind : uint8_t { kEarliest, kLatest, kTimestamp, kOffsets };
  Kind kind = Kind::kEarliest;
  int64_t since_ms = 0;                     // for kTimestamp
  std::map<int32_t, int64_t> offsets = {};  // for kOffsets, by partition
  friend bool operator==(const ResumePosition&, const ResumePosition&) = default;
};

struct ResumeRequest {
  int64_t id = 0;  // positive. The dataflow stores it with its state, so a request never applies to a later gap
  std::optional<ResumePosition> from = {};
  bool keeps_rows = false;  // KEEP ROWS: after a recovery, a sink may continue with the rows that its target has
  friend bool operator==(const ResumeRequest&, const ResumeRequest&) = default;
};
using ResumeRequests = std::map<std::string, ResumeRequest, std::less<>>;  // by dataflow

}  // namespace weir::streams
