// How far the partitions of one topic have been read.
#pragma once

#include <map>
#include <optional>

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

struct PartitionProgress {
  LogPosition position;                      // may be past the last record, because of transaction markers and compaction
  Offset end = kNoOffset;                    // the last stable offset, or the end of the scan range; kNoOffset if not known
  std::optional<MonoTime> end_confirmed_at;  // when a broker last confirmed that no record follows `position`
};

struct TopicProgress {
  Uuid id;
  bool has_metadata = false;  // the topic was found, or is known not to exist
  std::map<PartitionIndex, PartitionProgress> partitions;
};

}  // namespace weir::streams
