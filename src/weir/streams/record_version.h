// Decides which of two records of a key is newer. Within a partition, offsets decide. Across partitions, which a key spans after
// partitions were added to the topic, timestamps decide, and then partition numbers.
#pragma once

#include <cstdint>
#include <utility>

#include "weir/streams/plan.h"
#include "weir/streams/watermark.h"

namespace weir::streams {

// Where and when a record was written. Also the stored form of a tombstone.
struct RecordVersion {
  // `partition_column` is the hidden column _partition, which _offset and _timestamp follow.
  static RecordVersion of(const columnar::Batch& rows, size_t partition_column, uint32_t row) {
    const columnar::Column& timestamps = *rows.columns[partition_column + 2];
    return {timestamps.is_null(row) ? kNoTime : timestamps.get<TimestampUs>(row),
            rows.columns[partition_column]->get<int32_t>(row)};
  }
  // False within one partition.
  bool is_superseded_by(const RecordVersion& other) const {
    return partition != other.partition && std::pair(timestamp, partition) < std::pair(other.timestamp, other.partition);
  }

  TimestampUs timestamp = kNoTime;
  int64_t partition = 0;
};
static_assert(sizeof(RecordVersion) == 16, "stored format");

}  // namespace weir::streams
