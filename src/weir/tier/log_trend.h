// Estimates how fast a log grows, and how long its last stable offset has been held back. Performs no I/O.
#pragma once

#include <algorithm>
#include <utility>

#include "weir/replication/partition.h"

namespace weir::tier {

class LogTrend {
 public:
  LogTrend(const replication::Partition& partition, MonoTime now) : older_{now, partition.log_end_offset()}, newer_(older_) {}

  void sample(const replication::Partition& partition, MonoTime now) {
    if (now - newer_.at >= kWindow) older_ = std::exchange(newer_, {now, partition.log_end_offset()});
    const Offset stable = partition.last_stable_offset();
    if (stable != held_.offset) held_ = {now, stable < partition.high_watermark() ? stable : kNoOffset};
  }

  // Bytes per second, assuming that the records have the average size of the local ones.
  int64_t write_rate(const storage::Log& log, MonoTime now) const {
    const auto written = static_cast<double>(log.end_offset() - older_.offset);
    const auto local = static_cast<double>(log.end_offset() - log.oldest_segment());
    if (written <= 0 || local <= 0) return 0;
    const double seconds = std::max(1.0, std::chrono::duration<double>(now - older_.at).count());
    return 1 + static_cast<int64_t>(written / local * static_cast<double>(log.size_bytes()) / seconds);
  }

  Duration held_for(Offset last_stable, MonoTime now) const { return last_stable == held_.offset ? now - held_.at : Duration(); }

 private:
  static constexpr Duration kWindow = 10min;

  struct Sample {
    MonoTime at = {};
    Offset offset = kNoOffset;
  };
  Sample older_;
  Sample newer_;
  Sample held_;
};

}  // namespace weir::tier
