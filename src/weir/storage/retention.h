// Decides which segments have expired under retention.ms and retention.bytes, and formats the log messages. Does no I/O.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "weir/base/ids.h"
#include "weir/storage/log_options.h"

namespace weir::storage {

struct SegmentSummary {
  Offset base_offset;
  Offset next_offset;  // the base offset of the next segment, or the log end offset
  int64_t size_bytes = 0;
  TimestampMs largest_timestamp = kNoTimestamp;  // the file's modification time if records have no timestamps
  TimestampMs written_ms = kNoTimestamp;         // when its last record was written, if known
};

enum class RetentionRule : uint8_t { kTime, kSize, kLogStart };

// Returns the rule under which each of the oldest `segments` may be deleted. The last segment is included only if it has records
// and they have expired; the caller must then roll it first. Segments that end above `high_watermark` are retained.
std::vector<RetentionRule> expired_segments(std::span<const SegmentSummary> segments, const LogOptions& options, Offset log_start,
                                            Offset high_watermark, TimestampMs now);

// Postpones the deletion of expired segments; see retention_hold.h.
class RetentionHold {
 public:
  virtual ~RetentionHold() = default;
  // Returns how many of the `expired` oldest segments are deleted.
  virtual size_t limit(std::span<const SegmentSummary> segments, size_t expired) = 0;
};

struct RemovalMessage {
  std::string text;
  bool is_warning = false;  // records had expired on arrival, so their deletion is probably unexpected
};

// Returns one message for each run of segments that is deleted under the same rule. `rules` can be shorter than `segments`.
std::vector<RemovalMessage> describe_removal(std::span<const SegmentSummary> segments, std::span<const RetentionRule> rules,
                                             const LogOptions& options, Offset log_start);

}  // namespace weir::storage
