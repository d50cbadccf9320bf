// The event-time progress of one source, or the combined progress of the sources of an operator or a dataflow.
//
// - Merging is associative and commutative. A default Watermark is the identity, and stands for no source.
// - Windows close by the minimum over the sources with a WATERMARK clause, idle or not, so one source never makes the rows of
//   another late. A source without the clause, such as a table, delays windows only while it catches up. An idle source that
//   never had a row is ignored.
// - Alerts cannot wait for an idle source, whose last event may be days old. They follow the minimum over the active sources, or
//   the maximum when all are idle.
// - A merged value may decrease when a source becomes active. Operators and alerts track their own progress.
#pragma once

#include <cstdint>
#include <optional>

#include "weir/columnar/type.h"

namespace weir::streams {

using columnar::TimestampUs;

// The watermark before any event time is known.
inline constexpr TimestampUs kNoTime = INT64_MIN;

class Watermark {
 public:
  struct Source {
    TimestampUs time = kNoTime;
    bool has_time_column = true;  // the source has a WATERMARK clause
    bool is_idle = false;
    bool is_catching_up = false;
    bool is_at_end = false;  // the epoch has read every record that the source is known to have
  };

  Watermark() = default;
  explicit Watermark(const Source& source);
  // The watermark of a source that has not been read yet. It holds back every watermark that it is merged with.
  static Watermark unknown();

  void merge(const Watermark& other);
  TimestampUs for_windows() const;
  TimestampUs for_alerts() const;
  // Whether no source is known to have unread records.
  bool is_at_end() const { return is_at_end_; }
  // Whether every source is at its end, or at most a few seconds behind it.
  bool has_caught_up() const { return has_caught_up_; }

 private:
  // The minimum over each kind of source; nullopt while no such source was merged.
  std::optional<TimestampUs> streams_;
  std::optional<TimestampUs> tables_;
  std::optional<TimestampUs> active_;
  TimestampUs newest_ = kNoTime;
  bool has_table_catching_up_ = false;
  bool is_at_end_ = true;
  bool has_caught_up_ = true;
};

}  // namespace weir::streams
