// Reads a topic's records for people: some of them, in the order of their time, and where to go on.
//
// Owner    one call.
// Errors   those of the cluster; a partition that cannot be read is an error of all. kDeadlineExceeded.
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
  std::optional<std::string> key;  // the beginning of it, as of the value
  std::optional<std::string> value;
  size_t bytes = 0;  // of the whole value
};

// What is wanted of each partition: offsets from `begin` to before `end`.
struct OffsetRange {
  Offset begin;
  Offset end;
};
using OffsetRanges = std::map<PartitionIndex, OffsetRange>;

using PartitionOffsets = std::map<PartitionIndex, Offset>;

struct ScannedRecords {
  std::vector<RecordPreview> records;
  PartitionOffsets next;  // where to go on: before it when walking back, else from it on
  bool is_over = true;
};

// The newest `limit` records of `spans`, newest first.
Task<Result<ScannedRecords>> scan_backward(client::Cluster* cluster, std::string topic, OffsetRanges spans, size_t limit);
// The oldest ones, oldest first.
Task<Result<ScannedRecords>> scan_forward(client::Cluster* cluster, std::string topic, OffsetRanges spans, size_t limit);

}  // namespace weir::console
