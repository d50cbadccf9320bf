// The event-time progress of one source, or the combined progress of the sources of an operator or a dataflow.
//
// - Merging is associative and commutative. A default Watermark is the identity, and stands for no source.
// - The watermark of a source stops when it is idle. Its idle clock continues, and only releases results that are waiting.
// - Windows close by the minimum over the sources with a WATERMARK clause. An idle source counts with its idle clock, but only up
//   to the newest watermark, so silence alone advances nothing. A source without the clause, such as a table, delays windows only
//   while it catches up. An idle source that never had a row is ignored.
// - Alerts cannot wait for an idle source, whose last event may be days old. They follow the minimum over the active sources, or
//   the maximum when all are idle. They have their own idle timeout, also for the sources of a view that they read.
// - A merged value may decrease when a source becomes active. Operators and alerts track their own progress.
#pragma once

#include <cstdint>
#include <optional>

#include "weir/columnar/type.h"

namespace weir::streams {

using columnar::TimestampUs;

// The watermark before any event time is known.
inline constexpr TimestampUs kNoTime = INT64_MIN;

// idle_timeout = 'never'
inline constexpr int64_t kNeverIdleUs = INT64_MAX;

// The idle timeout of a dataflow for a source that has no idle_timeout.
enum class IdleDefault : uint8_t {
  kShort,  // a second
  kLong,   // a minute
  kAlert,  // a second; also a minute instead of 'never'
};

class Watermark {
 public:
  // The progress of a source by the idle timeout of alerts.
  struct AlertSource {
    TimestampUs watermark = kNoTime;
    TimestampUs idle_clock = kNoTime;
    TimestampUs oldest = kNoTime;  // before `watermark` if an active partition is behind it; else `idle_clock`
    bool is_ignored = false;       // it has been idle for so long that it does not delay other sources
    bool is_current = false;       // it has caught up, and the leaders of all partitions respond
  };
  struct Source {
    TimestampUs time = kNoTime;
    bool has_time_column = true;  // the source has a WATERMARK clause
    bool is_idle = false;
    bool is_catching_up = false;
    bool is_at_end = false;                  // the epoch has read every record that the source is known to have
    TimestampUs idle_clock = kNoTime;        // if it is after `time`
    std::optional<AlertSource> alerts = {};  // nullopt: alerts use the values above
  };

  Watermark() = default;
  explicit Watermark(const Source& source);
  // The watermark of a source that has not been read yet. It holds back every watermark that it is merged with.
  static Watermark unknown();

  void merge(const Watermark& other);
  TimestampUs for_windows() const;
  // Not before for_windows().
  TimestampUs idle_clock() const;
  // Includes idle clocks.
  TimestampUs for_alerts() const;
  // The part of for_alerts() that records have reached.
  TimestampUs for_alert_windows() const;
  // Whether all sources are current, and deliver records from before `time`, or would if they resumed.
  bool is_current_before(TimestampUs time) const;
  // Whether no source is known to have unread records.
  bool is_at_end() const { return is_at_end_; }
  // Whether every source is at its end, or at most a few seconds behind it.
  bool has_caught_up() const { return has_caught_up_; }

 private:
  // The merged times of one kind of source.
  struct Times {
    void merge(const Times& other);

    std::optional<TimestampUs> least_clock;  // nullopt while no such source was merged
    TimestampUs newest_watermark = kNoTime;
  };

  Times streams_;
  Times tables_;
  Times alerts_;  // `least_clock` omits ignored sources
  std::optional<TimestampUs> oldest_for_alerts_;
  TimestampUs newest_ = kNoTime;
  bool is_current_ = true;
  bool has_table_catching_up_ = false;
  bool is_at_end_ = true;
  bool has_caught_up_ = true;
};

}  // namespace weir::streams
