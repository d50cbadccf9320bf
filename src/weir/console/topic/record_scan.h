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

#include "weir/console/record_reader.h"

namespace weir::console {

using runtime::Task;

inline constexpr size_t kPreviewBytes = 1000;

// A key or value. It is JSON if it has a schema registry's prefix and can be decoded.
struct DataPreview {
  std::optional<std::string> text;
  std::optional<int32_t> schema_id;  // from the prefix
  std::string decode_error;
};

struct RecordPreview {
  PartitionIndex partition;
  Offset offset;
  TimestampMs time = kNoTimestamp;
  DataPreview key;
  DataPreview value;
  size_t bytes = 0;   // the size of the stored value
  std::string error;  // why the key, the value and the size are missing
};

// The key and the value are truncated to `bytes_max`.
RecordPreview preview_record(PartitionIndex partition, const VisitedRecord& visited, size_t bytes_max);

using OffsetRanges = std::map<PartitionIndex, OffsetRange>;

using PartitionOffsets = std::map<PartitionIndex, Offset>;

struct ScannedRecords {
  std::vector<RecordPreview> records;
  PartitionOffsets next;  // where to resume: exclusive when scanning backward, inclusive otherwise
  bool is_exhausted = true;
};

// The newest `limit` records of `spans`, newest first. Keys and values are truncated to `bytes_max`.
Task<Result<ScannedRecords>> scan_backward(RecordSource source, std::string topic, OffsetRanges spans, size_t limit,
                                           size_t bytes_max = kPreviewBytes);
// The oldest `limit` records, oldest first.
Task<Result<ScannedRecords>> scan_forward(RecordSource source, std::string topic, OffsetRanges spans, size_t limit);

}  // namespace weir::console
