#include "weir/engine/backtest/backtest_clock.h"

#include <algorithm>

#include "weir/alert/tick_rows.h"
#include "weir/streams/ops/time/event_time.h"
#include "weir/streams/source/source_watermark.h"

namespace weir::engine {

void BacktestClock::add_partition(size_t source, PartitionIndex partition, Offset end, bool is_read_first) {
  unfinished_[{source, partition.value()}] = {.end = end, .is_read_first = is_read_first};
}

void BacktestClock::observe_writes(const streams::SourceDefinition& definition, const columnar::Batch& rows) {
  const columnar::Column& stamps = *rows.columns[alert::TickRows::hidden_column(definition, streams::HiddenColumn::kTimestamp)];
  for (uint32_t row = 0; row < rows.rows; ++row) {
    const Time stamp = stamps.is_null(row) ? streams::kNoTime : stamps.get<Time>(row);
    if (stamp <= now_ + streams::PartitionWatermark::kAheadToleranceUs) last_timestamp_ = std::max(last_timestamp_, stamp);
  }
}

columnar::Batch BacktestClock::observe(size_t source, const streams::SourceDefinition& definition, const columnar::Batch& rows,
                                       Time until) {
  using alert::TickRows;
  constexpr Time kTimeMin = INT64_MIN / 8;  // excludes -infinity
  const columnar::Column& times = *rows.columns[TickRows::time_column(definition)];
  const columnar::Column& stamps = *rows.columns[TickRows::hidden_column(definition, streams::HiddenColumn::kTimestamp)];
  const columnar::Column& partitions = *rows.columns[TickRows::hidden_column(definition, streams::HiddenColumn::kPartition)];
  const Duration timeout = streams::SourceWatermark::timeout_of(definition.idle_timeout_us, streams::IdleDefault::kAlert);
  idle_timeout_us_ = std::max(idle_timeout_us_, timeout / 1us);
  std::vector<uint32_t> kept;
  for (uint32_t row = 0; row < rows.rows; ++row) {
    const Time written = times.is_null(row) ? streams::kNoTime : times.get<Time>(row);
    const Time stamp = stamps.is_null(row) ? streams::kNoTime : stamps.get<Time>(row);
    const Time time = streams::PartitionWatermark::plausible_time(written, stamp, now_);
    if (time < until) kept.push_back(row);
    if (time < kTimeMin || time > -kTimeMin) continue;
    oldest_ = std::min(oldest_, time);
    newest_ = std::max(newest_, time);
    const auto found = unfinished_.find({source, partitions.get<int32_t>(row)});
    if (found == unfinished_.end()) continue;
    found->second.delay_us = definition.delay_us;
    found->second.times.observe(written, stamp, now_);
  }
  return kept.size() == rows.rows ? rows : pick(rows, kept);
}

BacktestClock::Time BacktestClock::watermark(const std::vector<streams::Position>& positions) {
  for (const streams::Position& position : positions) {
    const auto found = unfinished_.find({position.source, position.partition.value()});
    if (found != unfinished_.end() && position.next >= found->second.end) unfinished_.erase(found);
  }
  if (std::ranges::any_of(unfinished_, [](const auto& one) { return one.second.is_read_first; })) return streams::kNoTime;
  Time time = newest_;
  for (const auto& [partition, state] : unfinished_)
    time = std::min(time, streams::shifted_time(state.times.time(idle_timeout_us_ * 1us, now_), -state.delay_us));
  return time;
}

BacktestClock::Time BacktestClock::current() const {
  const int64_t silence_us = now_ - last_timestamp_;
  return std::max(alert::tick_of(newest_), silence_us < idle_timeout_us_ ? newest_ : std::min(now_, newest_ + silence_us));
}

}  // namespace weir::engine
