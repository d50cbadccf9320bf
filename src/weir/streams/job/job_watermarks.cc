#include "weir/streams/job/job_watermarks.h"

#include <algorithm>
#include <optional>
#include <span>

#include "weir/base/prefetch.h"

namespace weir::streams {

JobWatermarks::JobWatermarks(const std::vector<SourceDefinition>& sources, PlantedBug planted)
    : sources_(sources), planted_(planted) {
  for (const SourceDefinition& source : sources) watermarks_.emplace_back(source.delay_us, source.idle_timeout_us);
}

void JobWatermarks::prefetch() const { prefetch_front(watermarks_); }

void JobWatermarks::restore(const Recovered& recovered, DataflowProgress& progress) {
  for (size_t source = 0; source < sources_.size(); ++source) {
    SourceWatermark::Stored stored{.clock = recovered.source_watermarks[source], .at = recovered.now};
    for (const StoredPosition& one : recovered.positions) {
      if (one.position.source == source) stored.newest = std::max(stored.newest, one.newest);
    }
    watermarks_[source].restore(stored);
    pass_on(source, {.has_time_column = sources_[source].time_column.has_value(), .is_catching_up = true}, progress);
  }
}

void JobWatermarks::advance(const SourceFeed& feed, MonoTime now, DataflowProgress& progress, Frontier& next) {
  Watermark all;
  for (size_t source = 0; source < sources_.size(); ++source) {
    if (progress.idle_defaults(source).empty()) continue;
    const bool is_known = feed.has_partition_metadata(source);
    const Watermark::Source state{.has_time_column = sources_[source].time_column.has_value(),
                                  .is_catching_up = feed.is_catching_up(std::span(&source, 1)),
                                  .is_at_end = is_known && feed.lag(std::span(&source, 1)) == 0};
    watermarks_[source].advance({.wall = next.now,
                                 .now = now,
                                 .may_advance = is_known && !next.is_held,
                                 .is_catching_up = state.is_catching_up,
                                 .are_producers_delayed = state.has_time_column && feed.are_records_delayed(source, now)});
    all.merge(pass_on(source, state, progress));
  }
  next.watermark = std::max(next.watermark, all.for_alerts());
}

Watermark JobWatermarks::pass_on(size_t source, Watermark::Source state, DataflowProgress& progress) const {
  const SourceWatermark& own = watermarks_[source];
  const SourceTime& alerts = own.time(IdleDefault::kAlert);
  // The idle clock of a stream is recent, so waiting for it costs little. That of a table begins at its last change.
  const bool is_awaited = state.has_time_column && alerts.watermark != kNoTime && own.silence() < kIgnoredByAlertsAfter;
  state.alerts = Watermark::AlertSource{.watermark = alerts.watermark,
                                        .idle_clock = alerts.idle_clock,
                                        .oldest = own.oldest(IdleDefault::kAlert),
                                        .is_ignored = alerts.is_idle && !is_awaited,
                                        .is_current = own.is_current()};
  for (const IdleDefault reader : progress.idle_defaults(source)) {
    const SourceTime& time = own.time(reader);
    state.time = planted_ == PlantedBug::kSilenceMovesWatermark ? time.idle_clock : time.watermark;
    state.idle_clock = time.idle_clock;
    state.is_idle = time.is_idle;
    progress.set_watermark(source, reader, Watermark(state), time);
  }
  return Watermark(state);
}

std::vector<TimestampUs> JobWatermarks::stored(const DataflowProgress& progress) const {
  std::vector<TimestampUs> clocks;
  for (size_t source = 0; source < sources_.size(); ++source) {
    std::optional<TimestampUs> least;
    for (const IdleDefault reader : progress.idle_defaults(source))
      least = std::min(least.value_or(INT64_MAX), watermarks_[source].stored_clock(reader));
    clocks.push_back(least.value_or(watermarks_[source].stored_clock(IdleDefault::kLong)));
  }
  return clocks;
}

}  // namespace weir::streams
