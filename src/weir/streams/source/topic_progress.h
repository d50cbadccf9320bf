// How far the partitions of one topic have been read.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "weir/base/ids.h"
#include "weir/base/time.h"
#include "weir/base/uuid.h"

namespace weir::streams {

struct LogPosition {
  Offset next = kNoOffset;             // kNoOffset: the beginning of the partition, whose offset is not known yet
  LeaderEpoch epoch = kNoLeaderEpoch;  // the leader epoch of the record before `next`
  friend bool operator==(const LogPosition&, const LogPosition&) = default;
};
using LogPositions = std::map<PartitionIndex, LogPosition>;

// An exclusive offset for each partition, by index. It is 0 for any further partition.
using EndOffsets = std::vector<Offset>;
inline Offset end_offset_of(const EndOffsets& ends, PartitionIndex partition) {
  return partition.value() < std::ssize(ends) ? ends[static_cast<size_t>(partition.value())] : Offset(0);
}

// Where the topic of a table ended at some time. Without offsets it stands for the end that a reader finds.
struct TableEnds {
  Uuid topic = {};
  std::optional<EndOffsets> offsets = {};
};

struct PartitionProgress {
  LogPosition position;                      // may be past the last record, because of transaction markers and compaction
  Offset end = kNoOffset;                    // the last stable offset, or the end of the scan range; kNoOffset if not known
  std::optional<MonoTime> end_confirmed_at;  // when a broker last confirmed that no record follows `position`
  Offset compacted_until = kNoOffset;        // see client::Consumer
};

struct TopicProgress {
  Uuid id;
  bool has_metadata = false;  // the topic was found, or is known not to exist
  std::map<PartitionIndex, PartitionProgress> partitions;
};

}  // namespace weir::streams
