// The origins of the rows of one epoch, by a key of those rows. Performs no I/O.
//
// Invariants: beyond the size limit, further origins are dropped. Each result then ends with a record without a topic.
#pragma once

#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "weir/columnar/batch.h"

namespace weir::streams {

inline constexpr size_t kOriginBytesMax = size_t{64} << 20;

class OriginIndex {
 public:
  // Both bounds are inclusive.
  using TimeRange = std::pair<int64_t, int64_t>;
  static constexpr TimeRange kAllTimes{INT64_MIN, INT64_MAX};

  void add(const std::string& key, columnar::RowOrigin origin, int64_t time = 0);
  // Combines the origins that were added with `key` and one of `times`. Returns null if there is none.
  columnar::RowOrigin find(const std::string& key, TimeRange times = kAllTimes);
  void clear();
  // Records that origins of any key may be missing.
  void set_incomplete() { is_incomplete_ = true; }

  size_t bytes() const { return bytes_; }
  void limit(size_t bytes_max) { bytes_max_ = bytes_max; }

 private:
  struct Entry {
    std::vector<std::pair<int64_t, columnar::RowOrigin>> origins;
    // The last result of find().
    columnar::RowOrigin combined;
    TimeRange combined_times;
  };

  std::unordered_map<std::string, Entry> entries_;
  size_t bytes_ = 0;
  size_t bytes_max_ = kOriginBytesMax;
  bool is_incomplete_ = false;
};

}  // namespace weir::streams
