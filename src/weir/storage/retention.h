// Which segments of a log retention.ms and retention.bytes no longer protect, and the sentences about it. Pure.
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
  Offset next_offset;  // of the segment after it, or the end of the log
  int64_t size_bytes = 0;
  TimestampMs largest_timestamp = kNoTimestamp;  // the file's time where records have none
  TimestampMs written_ms = kNoTimestamp;         // when its last record came, where that is known
};

enum class RetentionRule : uint8_t { kTime, kSize, kLogStart };

// Those of `segments`, oldest first, that may go: by which rule, one for each. All of them are never proposed unless the last one
// holds records that have expired too: it must then be rolled first. Segments that end above `high_watermark` stay.
std::vector<RetentionRule> expired_segments(std::span<const SegmentSummary> segments, const LogOptions& options, Offset log_start,
                                            Offset high_watermark, TimestampMs now);

struct RemovalMessage {
  std::string text;
  bool is_warning = false;  // records were older than retention.ms when they came: they are lost to who expected them to stay
};

// Why the first segments go, a note for each run of one rule; `rules` may name fewer than there are.
std::vector<RemovalMessage> describe_removal(std::span<const SegmentSummary> segments, std::span<const RetentionRule> rules,
                                             const LogOptions& options, Offset log_start);

}  // namespace weir::storage
