#include "weir/engine/query/backtest_clock.h"

#include <algorithm>

#include "weir/alert/tick_rows.h"
#include "weir/streams/source/partition_watermark.h"

namespace weir::engine {

void BacktestClock::add_partition(size_t source, PartitionIndex partition, Offset end) {
  unfinished_[{source, partition.value()}].end = end;
}

columnar::Batch BacktestClock::observe(size_t source, const streams::SourceDefinition& definition, const columnar::Batch& rows,
                                       Time until) {
  using alert::TickRows;
  constexpr Time kTimeMin = INT64_MIN / 8;  // excludes -infinity
  const columnar::Column& times = *rows.columns[TickRows::time_column(definition)];
  const columnar::Column& stamps = *rows.columns[TickRows::hidden_column(definition, streams::HiddenColumn::kTimestamp)];
  const columnar::Column& partitions = *rows.columns[TickRows::hidden_column(definition, streams::HiddenColumn::kPartition)];
  std::vector<uint32_t> kept;
  for (uint32_t row = 0; row < rows.rows; ++row) {
    Time time = times.is_null(row) ? streams::kNoTime : times.get<Time>(row);
    if (!stamps.is_null(row)) {
      const Time stamp = stamps.get<Time>(row);
      if (time > stamp + streams::PartitionWatermark::kAheadToleranceUs) time = stamp;
      last_timestamp_ = std::max(last_timestamp_, stamp);
    }
    if (time < until) kept.push_back(row);
    if (time < kTimeMin || time > -kTimeMin) continue;
    oldest_ = std::min(oldest_, time);
    newest_ = std::max(newest_, time);
    const auto found = unfinished_.find({source, partitions.get<int32_t>(row)});
    if (found != unfinished_.end()) found->second.watermark = std::max(found->second.watermark, time - definition.delay_us);
  }
  return kept.size() == rows.rows ? rows : pick(rows, kept);
}

BacktestClock::Time BacktestClock::watermark(const std::vector<streams::Position>& positions) {
  for (const streams::Position& position : positions) {
    const auto found = unfinished_.find({position.source, position.partition.value()});
    if (found != unfinished_.end() && position.next >= found->second.end) unfinished_.erase(found);
  }
  Time time = newest_;
  for (const auto& [partition, state] : unfinished_) time = std::min(time, state.watermark);
  return time;
}

BacktestClock::Time BacktestClock::current(Time now) const {
  return std::max(alert::tick_of(newest_), std::min(now, newest_ + (now - last_timestamp_)));
}

}  // namespace weir::engine
