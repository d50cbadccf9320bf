// The event time of an alert: the watermark of its sources, extended to cover the time that the process was down.
//
// Owner: AlertDataflow. Performs no I/O.
//
// Invariants:
// - Without records the watermark advances automatically, but that progress is not stored. The offset of event time from the wall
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

  // `metadata` must outlive this object.
  explicit AlertClock(streams::Table& metadata) : metadata_(metadata) {}

  void on_restored();
  void on_records_read() { has_records_ = true; }
  // Called once per epoch. Returns event time, or streams::kNoTime. The result may be earlier than in the previous epoch.
  TimestampUs advance(TimestampUs watermark, TimestampUs now);
  // Whether the watermark has advanced without records for kIdleMinUs, which means that all records have been read.
  bool is_idle() const { return idle_us_ >= kIdleMinUs; }

  // Event time minus wall clock time; nullopt before the first watermark.
  std::optional<int64_t> offset_us() const { return offset_us_; }
  // Resumes as if after a restart, using `offset_us` if it is ahead of the current offset.
  void resume_at(int64_t offset_us);

 private:
  void store(int64_t offset_us);

  streams::Table& metadata_;
  std::optional<int64_t> offset_us_;  // the last stored offset
  TimestampUs watermark_ = streams::kNoTime;
  int64_t idle_us_ = 0;
  bool has_records_ = false;  // whether records were read in this epoch
  bool is_resuming_ = false;
};

}  // namespace weir::alert
