// Reads a page of a topic's records, merged across partitions by timestamp, for the record browser.
//
// Errors: propagates errors from the cluster, and returns kDeadlineExceeded on a timeout. An unreadable partition fails the whole
// scan.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "weir/client/cluster.h"

namespace weir::console {

using runtime::Task;

struct RecordPreview {
  PartitionIndex partition;
  Offset offset;
  TimestampMs time = kNoTimestamp;
  std::optional<std::string> key;  // the key and the value are truncated to a preview
  std::optional<std::string> value;
  size_t bytes = 0;  // the size of the full value
};

// The offsets from `begin` up to, but excluding, `end`.
struct OffsetRange {
  Offset begin;
  Offset end;
};
using OffsetRanges = std::map<PartitionIndex, OffsetRange>;

using PartitionOffsets = std::map<PartitionIndex, Offset>;

struct ScannedRecords {
  std::vector<RecordPreview> records;
  PartitionOffsets next;  // where to resume: exclusive when scanning backward, inclusive otherwise
  bool is_exhausted = true;
};

// The newest `limit` records of `spans`, newest first.
Task<Result<ScannedRecords>> scan_backward(client::Cluster* cluster, std::string topic, OffsetRanges spans, size_t limit);
// The oldest `limit` records, oldest first.
Task<Result<ScannedRecords>> scan_forward(client::Cluster* cluster, std::string topic, OffsetRanges spans, size_t limit);

}  // namespace weir::console
