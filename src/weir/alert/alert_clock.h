// The event time of an alert: the watermark of its sources, which also covers the time that the process was down.
//
// Owner    AlertPart. Pure.
// Rules    - without records the watermark advances by itself, but that progress is not stored. What is stored instead is the
//            offset of event time from the wall clock, which an idle source does not change
//          - after a restart, once the sources have been idle for kIdleMinUs, event time resumes at that offset. Records that
//            producers held back during the outage get that long to arrive; the first record ends the extrapolation
#pragma once

#include <optional>

#include "weir/streams/frontier.h"
#include "weir/streams/state/table.h"

namespace weir::alert {

using columnar::TimestampUs;

class AlertClock {
 public:
  static constexpr int64_t kIdleMinUs = 5'000'000;

  // `notes` outlives it.
  explicit AlertClock(streams::Table& notes) : notes_(notes) {}

  void restored();
  void records_read() { has_records_ = true; }
  // Once an epoch. Returns event time, or streams::kNoTime; it may be earlier than in the epoch before.
  TimestampUs advance(TimestampUs watermark, TimestampUs now);
  // The watermark has advanced by itself for kIdleMinUs: all records have been read.
  bool is_idle() const { return idle_us_ >= kIdleMinUs; }

  // Event time minus wall clock time; none before the first watermark.
  std::optional<int64_t> offset_us() const { return offset_us_; }
  // Continues as after a restart, at this offset if it is ahead.
  void resume_at(int64_t offset_us);

 private:
  void store(int64_t offset_us);

  streams::Table& notes_;
  std::optional<int64_t> offset_us_;  // as stored
  TimestampUs watermark_ = streams::kNoTime;
  int64_t idle_us_ = 0;
  bool has_records_ = false;  // in this epoch
  bool is_resuming_ = false;
};

}  // namespace weir::alert
