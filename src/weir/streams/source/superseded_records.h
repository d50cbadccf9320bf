// Finds the records of a keyed source that no longer contribute to its rows, because a later record has replaced or deleted
// them. Reading the other records gives the same rows as reading all. Pure.
//
// It keeps the keys of as many of a Table's ranges as fit in memory. The records are passed again for the remaining ranges.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "weir/streams/record_version.h"
#include "weir/streams/source/source_batch.h"
#include "weir/streams/source/topic_progress.h"
#include "weir/streams/state/table.h"

namespace weir::streams {

// The offsets of a topic, as disjoint ranges.
class OffsetSet {
 public:
  void insert(size_t partition, int64_t offset);
  void intersect(const OffsetSet& other);
  SkippedOffsets skipped(Uuid topic) const;

 private:
  std::vector<std::map<int64_t, int64_t>> partitions_;  // the exclusive end of each range, by its first offset
};

class SupersededRecords {
 public:
  // Records from `ends` on are ignored, if there are any. `source` outlives this.
  SupersededRecords(const SourceDefinition& source, std::optional<EndOffsets> ends, uint64_t bytes_max);

  // The records of each partition arrive in order, with their hidden columns.
  void add(const SourceBatch& batch);
  // Call it after the last record. Returns false if all records must be passed again.
  bool end_pass();
  uint64_t bytes() const { return bytes_; }
  const OffsetSet& found() const { return found_; }

 private:
  struct Record {
    RecordVersion version;
    int64_t offset = 0;
  };
  struct Key {
    Record latest;
    std::vector<Record> earlier = {};  // those whose values `latest` may need
  };
  struct Range {
    std::unordered_map<std::string, Key> keys;
    uint64_t bytes = 0;
  };
  void replace(const std::string& key, const Record& record, bool is_complete);
  void truncate(const RecordVersion& version);
  void supersede(const Record& record);
  void supersede(Key& key);

  const SourceDefinition& source_;
  std::optional<EndOffsets> ends_;
  uint64_t bytes_max_;
  uint64_t bytes_ = 0;
  size_t first_range_ = 0;
  size_t end_range_ = kRanges;
  std::array<Range, kRanges> ranges_;
  std::optional<RecordVersion> truncation_;
  OffsetSet found_;
};

}  // namespace weir::streams
