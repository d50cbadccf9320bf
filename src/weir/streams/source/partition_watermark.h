// How far event time is in each partition of one source, and what follows for all of them: the source's watermark. Pure.
//
// Owner    the job.
// Rules    - a partition's partition is the newest event time read from it, less what its source allows records to be late
//          - a row is late when it is older than its own partition's partition: that depends on the log alone, not on how fast or
//          in
//            what order partitions are read
//          - an event time more than kAheadToleranceUs after its record's timestamp does not move the partition. If a partition
//          has
//            only such records, their timestamps move it instead: a producer whose partition is always fast must not stop time
//          - the watermark is the least partition of the partitions that are not idle, and never goes back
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

class PartitionWatermark {
 public:
  static constexpr int64_t kAheadToleranceUs = 10'000'000;

  explicit PartitionWatermark(int64_t delay_us) : delay_us_(delay_us) {}

  // A row with this event time was read. True when it is late.
  bool observe(TimestampUs time) {
    if (time < late_before_) return true;
    if (time > newest_) advance(time);
    return false;
  }
  // The same for a row whose record has the timestamp `stamp`, which is not negative.
  void observe_stamped(TimestampUs time, TimestampUs stamp) {
    if (time > stamp + kAheadToleranceUs) return observe_ahead(stamp);
    ahead_since_ = kNoTime;
    observe(time);
  }
  // Brokers said at `heard` that nothing lies behind what was read; none: something does, or they have not said.
  void note_at_end(std::optional<MonoTime> confirmed_at);
  // Records were read.
  void note_read() { end_since_.reset(); }

  TimestampUs newest() const { return newest_; }
  // The newest event time, less the delay.
  TimestampUs time() const { return late_before_; }

 private:
  friend class SourceWatermark;
  void advance(TimestampUs time);
  void observe_ahead(TimestampUs stamp);
  bool is_idle(Duration after) const { return end_since_ && end_confirmed_at_ - *end_since_ >= after; }

  int64_t delay_us_;
  TimestampUs newest_ = kNoTime;
  TimestampUs late_before_ = kNoTime;
  TimestampUs ahead_since_ = kNoTime;  // all records from this timestamp on were ahead
  std::optional<MonoTime> end_since_;
  MonoTime end_confirmed_at_;
};

class SourceWatermark {
 public:
  static constexpr Duration kStepMax = 1s;

  explicit SourceWatermark(Duration idle_after) : idle_after_(idle_after) {}

  // Returns its number, which stays.
  size_t add(int64_t delay_us, TimestampUs newest = kNoTime);
  PartitionWatermark& operator[](size_t number) { return partitions_[number]; }
  const PartitionWatermark& operator[](size_t number) const { return partitions_[number]; }
  // After a restart.
  void restore(TimestampUs watermark) { watermark_ = watermark; }

  // The watermark, now that the clocks have moved. `all_known` is false while partitions may exist that were not added yet.
  TimestampUs advance(bool all_known = true);
  TimestampUs watermark() const { return watermark_; }
  // Whether every partition has been idle for `duration`.
  bool is_idle_for(Duration duration) const;

 private:
  Duration idle_after_;
  std::vector<PartitionWatermark> partitions_;
  TimestampUs watermark_ = kNoTime;
  std::optional<MonoTime> running_from_;  // all are idle, and brokers confirmed it until then
};

}  // namespace weir::streams
