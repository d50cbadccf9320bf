// Finds the keys that a compacted topic still has below given offsets. It keeps their hashes, for as many of a Table's ranges as
// fit in memory; another scan covers the remaining ranges.
//
// Owner: DeleteRepair. Call close() before destruction.
#pragma once

#include <array>
#include <string_view>
#include <vector>

#include "weir/streams/source/topic_barrier.h"
#include "weir/streams/state/table.h"

namespace weir::streams {

class KeyScan {
 public:
  KeyScan(InputContext& context, const SourceDefinition& source, EndOffsets ends, size_t first_range);
  KeyScan(const KeyScan&) = delete;
  KeyScan& operator=(const KeyScan&) = delete;
  ~KeyScan();
  void close();

  // Processes the records that have arrived, and returns true at the end. Errors: those of TopicConsumer; kInvalidRecord if the
  // key of a record is not known because the record cannot be decoded.
  Result<bool> step();
  // The scan covers the ranges before this one.
  size_t end_range() const { return end_range_; }
  // `key` is encoded as in columnar/row.h. False outside the covered ranges.
  bool lacks(std::string_view key);

 private:
  void add(const Batch& rows);

  SourceDefinition source_;
  EndOffsets ends_;
  TopicSubscription subscription_;
  size_t first_range_;
  size_t end_range_ = kRanges;
  size_t count_ = 0;
  size_t count_max_;
  std::array<std::vector<uint64_t>, kRanges> hashes_;
  std::array<bool, kRanges> is_sorted_{};
};

}  // namespace weir::streams
