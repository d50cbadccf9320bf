// The `weir doctor` check for consumer groups and views whose unread records retention is about to delete, or has deleted.
// Performs no I/O; retention_probe.cc collects the inputs.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "weir/admin/findings.h"
#include "weir/base/ids.h"

namespace weir::admin {

// Unread records are reported once they have reached this share of retention.ms or retention.bytes.
inline constexpr int64_t kRetentionWarningPercent = 80;

// The position of one consumer group, view, sink or alert in one topic.
struct TopicReader {
  bool is_group = true;
  std::string about;  // "group billing", "materialized view revenue"
  std::string topic;
  std::map<PartitionIndex, Offset> next;
  std::string group = {};  // the name by which weir.retention.readers refers to it
};

struct RetainedPartition {
  Offset start;
  Offset end;
  Offset first_recent = kNoOffset;  // earlier records are near retention.ms; kNoOffset without a time limit
  int64_t bytes = -1;               // -1 if unknown
};

struct RetainedTopic {
  int64_t retention_ms = -1;     // -1 if unlimited
  int64_t retention_bytes = -1;  // per partition; -1 if unlimited
  std::map<PartitionIndex, RetainedPartition> partitions;
  bool is_held = false;  // the limits are those of a retention hold
};

// Returns the limits that a topic's options set, without partitions.
RetainedTopic retention_limits(const Options& options);
// The same for the readers in weir.retention.readers.
RetainedTopic hold_limits(const Options& options);

// Adds at most one warning.
void check_retention(const TopicReader& reader, const RetainedTopic& topic, Findings& findings);

}  // namespace weir::admin
