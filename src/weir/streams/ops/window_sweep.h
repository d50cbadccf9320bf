// Takes the state of windows that are long over out of tables, little by little: a day's groups must not stop an epoch.
//
// Owner    ops/group. The keys of its tables begin with the window.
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
  // `window_us` long windows, named by their start or their end, which are of type `time`.
  WindowSweep(int64_t window_us, columnar::Type time) : window_us_(window_us), time_(time) {}

  // Looks at about `rows` rows of `tables`, which are the same ones each time.
  void run(TimestampUs watermark, std::span<Table* const> tables, size_t rows);

 private:
  int64_t window_us_;
  columnar::Type time_;
  TimestampUs until_ = kNoTime;  // windows up to this one go, or have gone
  std::string end_;              // the first key that stays
  size_t next_ = SIZE_MAX;       // the next range to look at, over all tables; at the end when nothing is to do
};

}  // namespace weir::streams
