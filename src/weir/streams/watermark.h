// How far event time is in one source, or in several sources that meet in an operator or a part. A pure value.
//
// Rules    - merging is associative and commutative; a default Watermark stands for no source at all
//          - windows close by the minimum over the sources with a WATERMARK clause, idle or not: one source never makes the rows
//            of another late. A source without the clause, such as a table, only delays them while it catches up. An idle source
//            that never had a row is ignored
//          - alerts cannot wait for an idle source, whose last event may be days old. They follow the minimum over the active
//            sources, or the maximum when all are idle
//          - a merged value may go back when a source becomes active. Operators and alerts keep their own progress
#pragma once

#include <cstdint>
#include <optional>

#include "weir/columnar/type.h"

namespace weir::streams {

using columnar::TimestampUs;

// Before any event time is known.
inline constexpr TimestampUs kNoTime = INT64_MIN;

class Watermark {
 public:
  struct Source {
    TimestampUs time = kNoTime;
    bool has_time_column = true;  // it has a WATERMARK clause
    bool is_idle = false;
    bool is_catching_up = false;
  };

  Watermark() = default;
  explicit Watermark(const Source& source);
  // Of a source that has not been read yet: it holds back everything that it meets.
  static Watermark unknown() { return Watermark(Source()); }

  void merge(const Watermark& other);
  TimestampUs for_windows() const;
  TimestampUs for_alerts() const;

 private:
  // Minima; none while no such source was merged.
  std::optional<TimestampUs> streams_;
  std::optional<TimestampUs> tables_;
  std::optional<TimestampUs> active_;
  TimestampUs newest_ = kNoTime;
  bool has_table_catching_up_ = false;
};

}  // namespace weir::streams
