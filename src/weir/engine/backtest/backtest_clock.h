// The event time of a backtest. Unlike the watermark of a job, it depends only on the records, not on how fast they are read.
// Performs no I/O.
//
// Owner: the dataflow of the backtest.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "weir/columnar/batch.h"
#include "weir/streams/frontier.h"
#include "weir/streams/plan.h"
#include "weir/streams/source/partition_watermark.h"

namespace weir::engine {

class BacktestClock {
 public:
  using Time = columnar::TimestampUs;

  // `now` is the wall clock time of the statement.
  explicit BacktestClock(Time now) : now_(now) {}

  // Declares a partition that has records before the offset `end`. It holds back event time until they have been read.
  // With `is_read_first`, event time does not even begin before that.
  void add_partition(size_t source, PartitionIndex partition, Offset end, bool is_read_first);
  // Records when `rows` were written, before their timestamps are replaced.
  void observe_writes(const streams::SourceDefinition& definition, const columnar::Batch& rows);
  // Accounts for `rows` of `definition`, and returns those whose event time is before `until`.
  columnar::Batch observe(size_t source, const streams::SourceDefinition& definition, const columnar::Batch& rows, Time until);
  // The time that all partitions have reached, except those that were read to their end.
  Time watermark(const std::vector<streams::Position>& positions);

  bool has_records() const { return newest_ != streams::kNoTime; }
  Time oldest() const { return oldest_; }
  Time newest() const { return newest_; }
  // The event time of a running alert: the idle clock, once the silence since the last record has reached the idle timeout.
  Time current() const;
  Time now() const { return now_; }

 private:
  struct Unfinished {
    Offset end;
    bool is_read_first = false;
    int64_t delay_us = 0;
    streams::PartitionWatermark times = streams::PartitionWatermark();
  };

  std::map<std::pair<size_t, int32_t>, Unfinished> unfinished_;  // by source and partition
  Time now_;
  int64_t idle_timeout_us_ = 0;  // the longest of the sources
  Time oldest_ = INT64_MAX;
  Time newest_ = streams::kNoTime;
  Time last_timestamp_ = 0;  // of a record
};

}  // namespace weir::engine
