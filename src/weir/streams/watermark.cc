#include "weir/streams/watermark.h"

#include <algorithm>

namespace weir::streams {
namespace {

void lower_to(std::optional<TimestampUs>& least, std::optional<TimestampUs> time) {
  if (time) least = std::min(least.value_or(*time), *time);
}

}  // namespace

Watermark::Watermark(const Source& source)
    : has_table_catching_up_(!source.has_time_column && source.is_catching_up),
      is_at_end_(source.is_at_end || source.is_idle),
      has_caught_up_(is_at_end_ || !source.is_catching_up) {
  const TimestampUs clock = std::max(source.time, source.idle_clock);
  const AlertSource alerts = source.alerts.value_or(AlertSource{source.time, clock, clock, source.is_idle});
  newest_ = alerts.idle_clock;
  alerts_.newest_watermark = alerts.watermark;
  is_current_ = alerts.is_current;
  if (!alerts.is_ignored) {
    alerts_.least_clock = alerts.idle_clock;
    oldest_for_alerts_ = alerts.oldest;
  }
  if (source.is_idle && source.time == kNoTime) return;
  (source.has_time_column ? streams_ : tables_) = {clock, source.time};
}

Watermark Watermark::unknown() { return Watermark(Source{.is_catching_up = true}); }

void Watermark::Times::merge(const Times& other) {
  lower_to(least_clock, other.least_clock);
  newest_watermark = std::max(newest_watermark, other.newest_watermark);
}

void Watermark::merge(const Watermark& other) {
  streams_.merge(other.streams_);
  tables_.merge(other.tables_);
  alerts_.merge(other.alerts_);
  lower_to(oldest_for_alerts_, other.oldest_for_alerts_);
  is_current_ = is_current_ && other.is_current_;
  newest_ = std::max(newest_, other.newest_);
  has_table_catching_up_ = has_table_catching_up_ || other.has_table_catching_up_;
  is_at_end_ = is_at_end_ && other.is_at_end_;
  has_caught_up_ = has_caught_up_ && other.has_caught_up_;
}

TimestampUs Watermark::for_windows() const {
  return std::min(idle_clock(), (streams_.least_clock ? streams_ : tables_).newest_watermark);
}

TimestampUs Watermark::idle_clock() const {
  if (!streams_.least_clock) return tables_.least_clock.value_or(kNoTime);
  // Rows that the table has yet to deliver may join with old rows of the stream.
  return has_table_catching_up_ ? kNoTime : *streams_.least_clock;
}

TimestampUs Watermark::for_alerts() const { return alerts_.least_clock.value_or(newest_); }

TimestampUs Watermark::for_alert_windows() const { return std::min(for_alerts(), alerts_.newest_watermark); }

bool Watermark::is_current_before(TimestampUs time) const { return is_current_ && oldest_for_alerts_.value_or(newest_) < time; }

}  // namespace weir::streams
