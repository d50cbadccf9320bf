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
  size_t bytes = 0;                                     // the size of the stored value
  std::string error;                                    // why the key, the value and the size are missing
  std::string_view transaction = {};                    // see VisitedRecord
  std::vector<std::optional<std::string>> fields = {};  // those of ScanOptions
};

// The key and the value are truncated to `bytes_max`.
RecordPreview preview_record(PartitionIndex partition, const VisitedRecord& visited, size_t bytes_max);

using OffsetRanges = std::map<PartitionIndex, OffsetRange>;

using PartitionOffsets = std::map<PartitionIndex, Offset>;

struct SkippedRecord {
  PartitionIndex partition;
  Offset offset;
  std::string reason;
};

struct ScannedRecords {
  std::vector<RecordPreview> records;
  PartitionOffsets next;  // where to resume: exclusive when scanning backward, inclusive otherwise
  bool is_exhausted = true;
  // With a filter, of the records up to `next`:
  size_t searched = 0;
  size_t skipped = 0;  // it is unknown whether they match
  std::optional<SkippedRecord> first_skipped;
};

class RecordFilter;

struct ScanOptions {
  size_t limit = 0;
  bool is_backward = true;
  size_t bytes_max = kPreviewBytes;  // of a key, a value or a field
  RecordFilter* filter = nullptr;
  std::vector<std::string> fields = {};  // names, or paths such as "address.city"
};

// The newest `limit` records of `spans`, newest first, or the oldest ones, oldest first. A scan that takes long returns fewer.
Task<Result<ScannedRecords>> scan_records(RecordSource source, std::string topic, OffsetRanges spans, ScanOptions options);

// The sorted timestamps of the records that have one. Fails if `spans` cannot be read quickly.
Task<Result<std::vector<TimestampMs>>> scan_timestamps(RecordSource source, std::string topic, OffsetRanges spans);

}  // namespace weir::console
