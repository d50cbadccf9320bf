#include "weir/streams/watermark.h"

#include <algorithm>

namespace weir::streams {
namespace {

void lower_to(std::optional<TimestampUs>& least, std::optional<TimestampUs> time) {
  if (time) least = std::min(least.value_or(*time), *time);
}

}  // namespace

Watermark::Watermark(const Source& source)
    : newest_(source.time),
      has_table_catching_up_(!source.has_time_column && source.is_catching_up),
      is_at_end_(source.is_at_end || source.is_idle),
      has_caught_up_(is_at_end_ || !source.is_catching_up) {
  if (!source.is_idle) active_ = source.time;
  if (source.is_idle && source.time == kNoTime) return;
  (source.has_time_column ? streams_ : tables_) = source.time;
}

Watermark Watermark::unknown() { return Watermark(Source{.is_catching_up = true}); }

void Watermark::merge(const Watermark& other) {
  lower_to(streams_, other.streams_);
  lower_to(tables_, other.tables_);
  lower_to(active_, other.active_);
  newest_ = std::max(newest_, other.newest_);
  has_table_catching_up_ = has_table_catching_up_ || other.has_table_catching_up_;
  is_at_end_ = is_at_end_ && other.is_at_end_;
  has_caught_up_ = has_caught_up_ && other.has_caught_up_;
}

TimestampUs Watermark::for_windows() const {
  if (!streams_) return tables_.value_or(kNoTime);
  // Rows that the table has yet to deliver may join with old rows of the stream.
  return has_table_catching_up_ ? kNoTime : *streams_;
}

TimestampUs Watermark::for_alerts() const { return active_.value_or(newest_); }

}  // namespace weir::streams
