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
#include "weir/registry/record_schemas.h"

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
  size_t bytes = 0;  // the size of the stored value
};

// The key and the value are truncated to `bytes_max`. They are decoded on another thread, because a small record can expand.
Task<RecordPreview> preview_record(runtime::Environment& environment, PartitionIndex partition, const record::Record& record,
                                   const registry::RecordSchemas& schemas, size_t bytes_max);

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

// The newest `limit` records of `spans`, newest first. Keys and values are truncated to `bytes_max`.
Task<Result<ScannedRecords>> scan_backward(client::Cluster* cluster, registry::SchemaReader* schemas, std::string topic,
                                           OffsetRanges spans, size_t limit, size_t bytes_max = kPreviewBytes);
// The oldest `limit` records, oldest first.
Task<Result<ScannedRecords>> scan_forward(client::Cluster* cluster, registry::SchemaReader* schemas, std::string topic,
                                          OffsetRanges spans, size_t limit);

}  // namespace weir::console
