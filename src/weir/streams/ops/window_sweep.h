// Deletes the state of expired windows from tables incrementally, so that a day's worth of groups does not stall an epoch.
//
// Owner: Group. The keys of the group's tables begin with the window bound.
#pragma once

#include <cstdint>
#include <span>
#include <string>

#include "weir/columnar/type.h"
#include "weir/streams/frontier.h"
#include "weir/streams/state/table.h"

namespace weir::streams {

class WindowSweep {
 public:
  // The windows are `window_us` long, and are keyed by their start or their end, of type `time`.
  WindowSweep(int64_t window_us, columnar::Type time) : window_us_(window_us), time_(time) {}

  // Scans about `rows` rows of `tables`, which must be the same in every call.
  void run(TimestampUs watermark, std::span<Table* const> tables, size_t rows);

 private:
  int64_t window_us_;
  columnar::Type time_;
  TimestampUs until_ = kNoTime;  // windows up to this one are deleted, or being deleted
  std::string end_;              // the smallest key that is kept
  size_t next_ = SIZE_MAX;       // the next range to scan, across all tables; past the end when idle
};

}  // namespace weir::streams
