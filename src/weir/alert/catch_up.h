// The period in which an alert reads tables without their replaced rows (streams/source/superseded_scan.h). A row is then missing
// until the time of its last version, so the plan passes through states that never existed. No timer expires in that period, and
// a row that comes and goes within it leaves no trace.
//
// Owner: AlertDataflow. Performs no I/O, and stores nothing: the job begins the period again at each start.
#pragma once

#include <algorithm>

#include "weir/alert/tick.h"
#include "weir/base/assert.h"
#include "weir/streams/frontier.h"

namespace weir::alert {

class CatchUp {
 public:
  // The rows that were replaced before the wall clock time `time` are omitted.
  void begin(TimestampUs time) {
    end_ = tick_of(time);
    has_read_tables_ = false;
  }
  // The first tick that has the last version of each row, or streams::kNoTime.
  TimestampUs end() const { return end_; }

  // Event time can stay far behind the wall clock, so the period also ends with the tables' last row.
  bool awaits_tables(TimestampUs event_time) const { return event_time < end_ && !has_read_tables_; }
  void on_tables_read(TimestampUs last_tick) {
    WEIR_ASSERT(!has_read_tables_, end_);
    has_read_tables_ = true;
    end_ = std::min(end_, last_tick);
  }

 private:
  TimestampUs end_ = streams::kNoTime;
  bool has_read_tables_ = false;
};

}  // namespace weir::alert
