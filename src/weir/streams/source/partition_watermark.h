// Tracks the watermark of each partition of a source, and combines them into the watermark of the source. Performs no I/O.
//
// - The watermark of a partition is its newest event time minus the delay that the source allows.
// - A row is late if it is older than the watermark of its own partition. That depends only on the log, not on the speed or the
//   order in which partitions are read.
// - An event time more than kAheadToleranceUs after its record's timestamp does not advance the watermark. If a partition has
//   only such records, their timestamps advance it instead, so that a producer whose clock is always fast cannot stall it.
// - The watermark of the source is the minimum over the partitions that are not idle, and never decreases.
// - A partition is idle once brokers have confirmed for `idle_after` that it has no further records. A partition that is unread,
//   paused or unreachable is not idle.
// - When all partitions are idle, the watermark advances with the time between fetch responses, by at most kStepMax per response.
// - When one of those idle partitions receives records, all count as active again, because the others may be about to receive
//   records of the same burst.
//
// Owner: the job.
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

  // Records the event time of a row. Returns true if the row is late.
  bool observe(TimestampUs time) {
    if (time < late_before_) return true;
    if (time > newest_) advance(time);
    return false;
  }
  // Like observe(), for a row whose record has the timestamp `record_time`, which is not negative.
  void observe_with_timestamp(TimestampUs time, TimestampUs record_time) {
    if (time > record_time + kAheadToleranceUs) return observe_future_time(record_time);
    future_times_since_ = kNoTime;
    observe(time);
  }
  // Records when a broker confirmed that the consumer has reached the log end offset. Pass nullopt if there is no such
  // confirmation.
  void set_log_end_confirmed(std::optional<MonoTime> confirmed_at);
  // Marks the partition as not idle.
  void on_records_read() { at_log_end_since_.reset(); }

  TimestampUs newest() const { return newest_; }
  // The watermark: the newest event time minus the delay.
  TimestampUs time() const { return late_before_; }

 private:
  friend class SourceWatermark;
  void advance(TimestampUs time);
  void observe_future_time(TimestampUs record_time);
  bool is_idle(Duration after) const { return at_log_end_since_ && end_confirmed_at_ - *at_log_end_since_ >= after; }

  int64_t delay_us_;
  TimestampUs newest_ = kNoTime;
  TimestampUs late_before_ = kNoTime;
  TimestampUs future_times_since_ = kNoTime;  // since this timestamp, all event times were in the future
  std::optional<MonoTime> at_log_end_since_;
  MonoTime end_confirmed_at_;
};

class SourceWatermark {
 public:
  static constexpr Duration kStepMax = 1s;

  explicit SourceWatermark(Duration idle_after) : idle_after_(idle_after) {}

  // Adds a partition and returns its index, which is stable.
  size_t add(int64_t delay_us, TimestampUs newest = kNoTime);
  // Invalidates all indexes. The watermark stays.
  void remove_partitions() { partitions_.clear(); }
  PartitionWatermark& operator[](size_t number) { return partitions_[number]; }
  const PartitionWatermark& operator[](size_t number) const { return partitions_[number]; }
  // Restores the stored watermark after a restart.
  void restore(TimestampUs watermark) { watermark_ = watermark; }

  // Recomputes and returns the watermark. `all_known` is false while partitions may exist that were not added yet.
  TimestampUs advance(bool all_known = true);
  TimestampUs watermark() const { return watermark_; }
  // Makes all partitions count as active, until they have been idle again.
  void reset_idleness();
  // Whether every partition has been idle for `duration`.
  bool is_idle_for(Duration duration) const;

 private:
  Duration idle_after_;
  std::vector<PartitionWatermark> partitions_;
  TimestampUs watermark_ = kNoTime;
  std::optional<MonoTime> idle_confirmed_until_;  // while all partitions are idle, the time up to which that is confirmed
};

}  // namespace weir::streams
