// The progress of a job: its position in each partition, and its watermark.
//
// An epoch is one step of a job: it reads some records, calls finish_epoch() on every operator, and publishes the changes
// atomically.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "weir/base/ids.h"
#include "weir/base/uuid.h"
#include "weir/streams/watermark.h"

namespace weir::streams {

// The read position in one partition of a source.
struct Position {
  size_t source = 0;  // index into the job's sources
  Uuid topic;
  PartitionIndex partition;
  Offset next = kNoOffset;
  LeaderEpoch epoch = kNoLeaderEpoch;  // the leader epoch of the record before `next`
  friend bool operator==(const Position&, const Position&) = default;
};

struct Frontier {
  uint64_t epoch = 0;
  std::vector<Position> positions;
  TimestampUs watermark = kNoTime;  // no record with an earlier event time is expected
  TimestampUs now = 0;              // wall clock at the end of the epoch; the only clock that operators see
  // The watermark of each input of the dataflow that is finishing the epoch. If empty, `watermark` applies to all inputs.
  std::vector<Watermark> inputs = {};
  // The inputs are not in a state that may be seen, for example between two cuts (cut.h). The epoch computes and is stored, but
  // time does not advance, and its output is released by the next epoch that is not held.
  bool is_held = false;
  // Watermark::idle_clock() of all inputs, if `inputs` is empty. Operators do not read it: see Operator::next_watermark_timer().
  TimestampUs idle_clock = kNoTime;
};

}  // namespace weir::streams
