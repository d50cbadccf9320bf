// Writes and reads the files of the history of lag and throughput. Performs no I/O.
//
// Format: see docs/formats/console-state.md.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/ids.h"

namespace weir::console {

struct HistorySeries {
  // The numbers are stored. The first two count the offsets since the previous sample.
  enum Measure : uint8_t { kProduced, kConsumed, kLag, kLagMs, kMeasures };
  static constexpr int64_t kUnknown = -1;
  static constexpr int64_t kAbsent = -2;

  Measure measure = kProduced;
  std::string topic = {};  // empty for the series that stands for all that are missing from a sample
  std::string group = {};
  friend auto operator<=>(const HistorySeries&, const HistorySeries&) = default;
};
using HistoryValues = std::map<HistorySeries, int64_t>;

// Encodes the samples of one file.
class HistoryEncoder {
 public:
  // Returns the lines to append. `span_ms` is the time since the previous sample, or 0 after a gap.
  std::string encode(TimestampMs time, int64_t span_ms, const HistoryValues& values);

 private:
  std::map<HistorySeries, size_t> columns_;
  std::vector<int64_t> previous_;
};

struct HistoryPoint {
  TimestampMs time = 0;
  int64_t span_ms = 0;
  // By measure: the sum of the selected series, or their maximum for kLagMs. Negative if there is none, or one is unknown.
  std::array<int64_t, HistorySeries::kMeasures> values = {};
};

struct HistoryColumn {
  size_t index = 0;  // into the result of history_series()
  HistorySeries::Measure measure = HistorySeries::kProduced;
  bool is_hidden = false;  // its values count as unknown
};

// Both stop at the first line that is incomplete or corrupt.
std::vector<HistorySeries> history_series(std::string_view file);
std::vector<HistoryPoint> history_points(std::string_view file, const std::vector<HistoryColumn>& columns);

}  // namespace weir::console
