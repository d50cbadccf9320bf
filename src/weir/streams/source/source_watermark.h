// Combines the partitions of a source into its watermark and its idle clock, once for each IdleDefault. Performs no I/O.
//
// - The watermark is the minimum time of the partitions that are not idle, minus the source's delay. It never decreases.
// - A partition is idle after a silence of the idle timeout. One that is unread, paused or unreachable is not idle. Without the
//   option, a new job waits only kShortTimeout for the partitions that were silent before it started.
// - When all partitions are idle, the watermark stops at the newest of them, and the idle clock is the watermark plus the
//   silence. Neither passes the node's clock minus the delay.
// - When one of them then receives records, all are active again, because the others may be about to receive the same burst.
//
// Owner: JobWatermarks.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "weir/streams/job/dataflow_status.h"
#include "weir/streams/source/partition_watermark.h"

namespace weir::streams {

class SourceWatermark {
 public:
  static constexpr Duration kShortTimeout = 1s;
  static constexpr Duration kLongTimeout = 60s;
  // The idle clock omits this much of the silence, so that it stays behind a punctual record that is in transit.
  static constexpr Duration kTransitTime = 1s;
  static constexpr int64_t kStalledLagUs = int64_t{3600} * 1'000'000;
  static constexpr Duration kStalledAfter = 3s;

  // Duration::max() if partitions never become idle.
  static Duration timeout_of(std::optional<int64_t> idle_timeout_us, IdleDefault reader);

  explicit SourceWatermark(int64_t delay_us = 0, std::optional<int64_t> idle_timeout_us = {});

  // Adds a partition and returns its number, which is stable.
  size_t add(PartitionIndex partition);
  // Invalidates all numbers. The watermark stays.
  void remove_partitions();
  PartitionWatermark& operator[](size_t number) { return partitions_[number]; }
  const PartitionWatermark& operator[](size_t number) const { return partitions_[number]; }

  struct Stored {
    TimestampUs clock = kNoTime;   // stored_clock()
    TimestampUs newest = kNoTime;  // the maximum of PartitionWatermark::time()
    TimestampUs at = 0;            // the node's clock at that time
  };
  void restore(const Stored& stored);
  TimestampUs stored_clock(IdleDefault reader) const;

  struct Moment {
    TimestampUs wall = 0;
    MonoTime now = {};
    bool may_advance = true;  // false in a held epoch, and while partitions may exist that were not added
    bool is_catching_up = false;
    bool are_producers_delayed = false;  // by the failure of a broker, so silence means nothing
  };
  void advance(const Moment& at);

  // The results of advance(). SourceTime::source is empty.
  const SourceTime& time(IdleDefault reader) const { return clock_of(reader).time; }
  // See Watermark::AlertSource.
  TimestampUs oldest(IdleDefault reader) const { return clock_of(reader).oldest; }
  bool is_current() const { return is_current_; }
  Duration silence() const { return silence_.elapsed(); }

 private:
  struct Clock {
    Duration timeout = {};
    bool skips_dormant = false;
    bool was_idle = false;                // since the last record
    std::vector<Duration> woken_at = {};  // by partition: the part of its silence before it was made active again
    std::optional<MonoTime> lags_since = {};
    TimestampUs oldest = kNoTime;
    SourceTime time = {};
  };
  const Clock& clock_of(IdleDefault reader) const { return clocks_[static_cast<size_t>(reader)]; }
  TimestampUs delayed(TimestampUs time) const;
  void on_records_read();
  bool is_idle(const Clock& clock, size_t number) const;
  void advance(Clock& clock, const Moment& at) const;
  TimestampUs idle_clock(TimestampUs watermark, TimestampUs wall) const;

  int64_t delay_us_;
  std::vector<PartitionWatermark> partitions_;
  std::array<Clock, 3> clocks_;  // by IdleDefault
  SilenceTimer silence_;         // of all partitions
  Stored restored_;              // until the first record
  bool has_started_ = false;
  bool is_current_ = false;
};

}  // namespace weir::streams
