// How far event time is in each partition of one source, and what follows for all of them: the source's watermark. Pure.
//
// Owner    the job.
// Rules    - a partition's clock is the newest event time read from it, less what its source allows records to be late
//          - a row is late when it is older than its own partition's clock: that depends on the log alone, not on how fast or in
//            what order partitions are read
//          - an event time more than kAheadToleranceUs after its record's timestamp does not move the clock. If a partition has
//            only such records, their timestamps move it instead: a producer whose clock is always fast must not stop time
//          - the watermark is the least clock of the partitions that are not idle, and never goes back
//          - a partition is idle when brokers have said for `idle_after` that nothing lies behind our position. One that is
//          unread,
//            paused or out of reach is not: who knows what it holds
//          - when all are idle the watermark runs on with the time between the brokers' answers, at most kStepMax for one of them
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "weir/base/time.h"
#include "weir/streams/frontier.h"

namespace weir::streams {

class PartitionClock {
 public:
  static constexpr int64_t kAheadToleranceUs = 10'000'000;

  explicit PartitionClock(int64_t delay_us) : delay_us_(delay_us) {}

  // A row with this event time was read. True when it is late.
  bool row(TimestampUs time) {
    if (time < late_before_) return true;
    if (time > newest_) advance(time);
    return false;
  }
  // The same for a row whose record has the timestamp `stamp`, which is not negative.
  void stamped_row(TimestampUs time, TimestampUs stamp) {
    if (time > stamp + kAheadToleranceUs) return row_ahead(stamp);
    ahead_since_ = kNoTime;
    row(time);
  }
  // Brokers said at `heard` that nothing lies behind what was read; none: something does, or they have not said.
  void end_heard(std::optional<MonoTime> heard);
  // Records were read.
  void read() { end_since_.reset(); }

  TimestampUs newest() const { return newest_; }
  // The newest event time, less the delay.
  TimestampUs time() const { return late_before_; }

 private:
  friend class PartitionClocks;
  void advance(TimestampUs time);
  void row_ahead(TimestampUs stamp);
  bool is_idle(Duration after) const { return end_since_ && end_heard_ - *end_since_ >= after; }

  int64_t delay_us_;
  TimestampUs newest_ = kNoTime;
  TimestampUs late_before_ = kNoTime;
  TimestampUs ahead_since_ = kNoTime;  // all records from this timestamp on were ahead
  std::optional<MonoTime> end_since_;
  MonoTime end_heard_;
};

class PartitionClocks {
 public:
  static constexpr Duration kStepMax = 1s;

  explicit PartitionClocks(Duration idle_after) : idle_after_(idle_after) {}

  // Returns its number, which stays.
  size_t add(int64_t delay_us, TimestampUs newest = kNoTime);
  PartitionClock& operator[](size_t number) { return clocks_[number]; }
  const PartitionClock& operator[](size_t number) const { return clocks_[number]; }
  // After a restart.
  void restore(TimestampUs watermark) { watermark_ = watermark; }

  // The watermark, now that the clocks have moved. `all_known` is false while partitions may exist that were not added yet.
  TimestampUs advance(bool all_known = true);
  TimestampUs watermark() const { return watermark_; }
  // Whether every partition has been idle for `duration`.
  bool is_idle_for(Duration duration) const;

 private:
  Duration idle_after_;
  std::vector<PartitionClock> clocks_;
  TimestampUs watermark_ = kNoTime;
  std::optional<MonoTime> running_from_;  // all are idle, and brokers confirmed it until then
};

}  // namespace weir::streams
