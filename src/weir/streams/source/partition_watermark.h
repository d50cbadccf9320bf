// The event time and the silence of one partition of a source. Performs no I/O.
//
// - An event time at most kAheadToleranceUs after the node's clock counts as now.
// - A time further ahead of that clock, or of its record's timestamp, advances nothing. A partition that has only such times
//   follows their arrival instead, so that a producer whose clock is always fast cannot stall it.
// - In a backlog it is unknown which times were ahead when they arrived. Until its end, the time of the partition is the oldest
//   of at least kBacklogTimes consecutive times, and at most kBacklogLagMaxUs behind the newest.
// - Silence passes only while a broker confirms that the partition has no further records.
//
// Owner: SourceWatermark, or a backtest.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "weir/base/time.h"
#include "weir/streams/frontier.h"

namespace weir::streams {

// Adds up the time between the confirmations of a log end.
class SilenceTimer {
 public:
  // A longer interval is an outage, during which producers could not write either.
  static constexpr Duration kStepMax = 2s;

  // nullopt suspends the timer.
  void confirm(std::optional<MonoTime> at);
  Duration elapsed() const { return elapsed_; }
  std::optional<MonoTime> confirmed_at() const { return confirmed_at_; }

 private:
  Duration elapsed_ = {};
  std::optional<MonoTime> confirmed_at_;
};

class PartitionWatermark {
 public:
  static constexpr int64_t kAheadToleranceUs = 10'000'000;
  static constexpr uint32_t kBacklogTimes = 1000;
  static constexpr int64_t kBacklogLagMaxUs = int64_t{3600} * 1'000'000;
  static constexpr int64_t kDormantAgeUs = 60'000'000;

  // The event times of consecutive rows.
  struct Times {
    uint32_t count = 0;
    TimestampUs oldest = INT64_MAX;
    TimestampUs newest = kNoTime;
    TimestampUs record_time = kNoTime;  // the newest timestamp of their records
  };

  // Returns `time`, or the arrival of its record if it is too far ahead. `record_time` may be kNoTime.
  static TimestampUs plausible_time(TimestampUs time, TimestampUs record_time, TimestampUs now);

  // `is_initial`: a new job has found the partition when it started.
  explicit PartitionWatermark(PartitionIndex index = PartitionIndex(0), bool is_initial = false)
      : index_(index), is_dormant_(is_initial) {}

  void restore(TimestampUs time);
  void observe(TimestampUs time, TimestampUs record_time, TimestampUs now);
  // For rows of which none is too far ahead.
  void observe(const Times& times, TimestampUs now);
  void on_records_read(MonoTime now);
  // Reports the next offset to read and the end offset, either of which may be kNoOffset.
  void set_position(Offset next, Offset end, TimestampUs now);
  void end_backlog();
  // Records when a broker confirmed that the log end offset is reached. Pass nullopt if there is no such confirmation.
  void set_log_end_confirmed(std::optional<MonoTime> confirmed_at) { silence_.confirm(confirmed_at); }

  // The event time that the partition has reached, by the times that are not too far ahead.
  TimestampUs time() const { return time_; }
  // Also considers the other times, if the producers with correct clocks have been silent for `patience`.
  TimestampUs time(Duration patience, TimestampUs now) const;

 private:
  friend class SourceWatermark;
  // An end offset, and when it was known.
  struct BacklogEnd {
    Offset offset;
    TimestampUs known_at;
  };

  PartitionIndex index_;
  TimestampUs time_ = kNoTime;
  TimestampUs newest_ = kNoTime;
  TimestampUs oldest_ = INT64_MAX;
  Times block_;  // fewer than kBacklogTimes
  std::optional<BacklogEnd> backlog_end_;
  Times future_arrivals_;  // of the rows that were too far ahead, since the last one that was not
  SilenceTimer silence_;
  std::optional<MonoTime> read_at_;
  bool has_new_records_ = false;  // since SourceWatermark::advance()
  bool has_reached_end_ = false;
  bool is_dormant_;  // its last record was written at least kDormantAgeUs before the job was created
};

}  // namespace weir::streams
