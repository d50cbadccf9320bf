// The bounds of the timestamps and event times in the blocks of a source's topic that scans have read. Pure.
//
// Invariants: the blocks of a partition are consecutive from offset 0, and include every row of the source below their end.
#pragma once

#include <string>
#include <vector>

#include "weir/sql/planner/scan_range.h"

namespace weir::engine {

struct TimeBounds {
  struct Block {
    int64_t begin = 0;
    int64_t end = 0;  // exclusive
    sql::ValueRange timestamp = sql::ValueRange::none();
    sql::ValueRange event_time = sql::ValueRange::none();
  };
  struct Partition {
    LeaderEpoch epoch = kNoLeaderEpoch;  // another leader may have other records at the same offsets
    std::vector<Block> blocks = {};
  };

  // `rows` are the next ones of a scan that omits nothing after the blocks.
  void add(const columnar::Batch& rows);
  // The offsets that have no row within `wanted`.
  streams::SkippedOffsets outside(const sql::ScanBounds& wanted) const;

  Uuid topic;
  std::string decoding;  // see streams::decoding_text
  size_t time_column = 0;
  std::vector<Partition> partitions = {};
};

}  // namespace weir::engine
