// The period in which an alert reads the input that is older than itself. It fires only for the rows that exist at the end: no
// timer expires before, and a row that comes and goes leaves no trace.
//
// Those earlier states need not have existed. A job omits the replaced rows of a table (streams/source/superseded_scan.h), so a
// row is missing until the time of its last version.
//
// Owner: AlertDataflow. Performs no I/O.
#pragma once

#include "weir/alert/tick.h"
#include "weir/columnar/batch.h"
#include "weir/streams/frontier.h"
#include "weir/streams/state/table.h"

namespace weir::alert {

class CatchUp {
 public:
  // `metadata` must outlive this object.
  explicit CatchUp(streams::Table& metadata) : metadata_(metadata) {}

  // The records that were written before the wall clock time `time` are old. `has_rows`: some may have been read already.
  void begin(TimestampUs time, bool has_rows);
  void on_restored();
  // The first tick that has all old records, or streams::kNoTime.
  TimestampUs end() const { return end_; }

  // Event time can stay far behind the wall clock, so the period also ends with the last row that has been read by the time
  // that the sources have caught up. These three are called until then.
  bool awaits_sources() const { return awaits_sources_; }
  void observe(const columnar::Column& timestamps, uint32_t rows);
  bool has_old_rows() const { return has_old_rows_; }
  struct LastRows {
    TimestampUs tick;
    // One event that is far ahead of the others must not hold back all firings, so events count only until this wall clock time.
    TimestampUs events_until = INT64_MAX;
    TimestampUs table_tick = streams::kNoTime;
  };
  void on_caught_up(const LastRows& last);
  // Called when all ticks up to `time` have been processed.
  void expire(TimestampUs time, TimestampUs now);

 private:
  streams::Table& metadata_;
  TimestampUs old_before_ = streams::kNoTime;
  TimestampUs end_ = streams::kNoTime;
  LastRows last_{streams::kNoTime};
  bool awaits_sources_ = false;
  bool has_old_rows_ = false;
};

}  // namespace weir::alert
