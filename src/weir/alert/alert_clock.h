// The event time of an alert: the watermark or idle clock of its sources, extended to cover the time that the process was down.
//
// Owner: AlertDataflow. Performs no I/O.
//
// Invariants:
// - Event time never goes back. While the sources are current but behind it, as when a producer sends its buffer after an outage,
//   it continues with the wall clock.
// - Without records the idle clock advances, but that progress is not stored. The offset of event time from the wall
//   clock is stored instead, because an idle source does not change it.
// - After a restart, event time resumes at that offset once the sources have been idle for kIdleMinUs. Records that producers
//   buffered during the outage have that long to arrive; the first record ends the extrapolation.
#pragma once

#include <optional>

#include "weir/streams/frontier.h"
#include "weir/streams/state/table.h"

namespace weir::alert {

using columnar::TimestampUs;

class AlertClock {
 public:
  static constexpr int64_t kIdleMinUs = 5'000'000;

  // `metadata` must outlive this object. `delay_us` is the longest delay of the sources.
  AlertClock(streams::Table& metadata, int64_t delay_us) : metadata_(metadata), delay_us_(delay_us) {}

  // `tick` is the last one that was processed.
  void on_restored(TimestampUs tick);
  void on_records_read() { has_records_ = true; }
  // Called once per epoch. Returns event time, or streams::kNoTime.
  TimestampUs advance(const streams::Frontier& at);
  // The times of the sources themselves, which may be behind event time. They close the windows of the alert's query.
  TimestampUs watermark() const { return record_watermark_; }
  TimestampUs idle_clock() const { return idle_clock_; }
  // Whether the idle clock has advanced without records for kIdleMinUs, which means that all records have been read.
  bool is_idle() const { return idle_us_ >= kIdleMinUs; }

  // Event time minus wall clock time; nullopt before the first watermark.
  std::optional<int64_t> offset_us() const { return offset_us_; }
  // Resumes as if after a restart, using `offset_us` if it is ahead of the current offset.
  void resume_at(int64_t offset_us, TimestampUs now);

 private:
  void store(int64_t offset_us);

  streams::Table& metadata_;
  int64_t delay_us_;
  std::optional<int64_t> offset_us_;  // the last stored offset
  TimestampUs time_ = streams::kNoTime;
  TimestampUs record_watermark_ = streams::kNoTime;
  TimestampUs idle_clock_ = streams::kNoTime;
  // Of the previous epoch's frontier.
  TimestampUs source_time_ = streams::kNoTime;
  std::optional<TimestampUs> now_;
  int64_t idle_us_ = 0;
  bool has_records_ = false;  // whether records were read in this epoch
  bool is_resuming_ = false;
};

}  // namespace weir::alert
