// Where a job stands: which records it has read and how far event time is.
//
// An epoch is one step of a job: some records in, then every operator settles once, then the changes are published together.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "weir/base/ids.h"
#include "weir/base/uuid.h"
#include "weir/streams/watermark.h"

namespace weir::streams {

// How far one partition of a source was read.
struct Position {
  size_t source = 0;  // of the job's sources
  Uuid topic;
  PartitionIndex partition;
  Offset next = kNoOffset;
  LeaderEpoch epoch = kNoLeaderEpoch;  // of the record before `next`
  friend bool operator==(const Position&, const Position&) = default;
};

struct Frontier {
  uint64_t epoch = 0;
  std::vector<Position> positions;
  TimestampUs watermark = kNoTime;  // no record with an earlier event time is expected any more
  TimestampUs now = 0;              // wall clock when the epoch ended; operators know no other
  // For a part that settles: the watermark of each of its inputs. Empty: `watermark` holds for all of them.
  std::vector<Watermark> inputs = {};
};

}  // namespace weir::streams
