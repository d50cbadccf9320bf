// Counts of the rows that a plan could not process, with the origin of the last one.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "weir/base/ids.h"
#include "weir/columnar/batch.h"

namespace weir::streams {

struct RecordPosition {
  PartitionIndex partition;
  Offset offset;
};

// The record that a row came from, or nullopt if the batch no longer has the columns _partition and _offset.
std::optional<RecordPosition> record_position_of(const columnar::Batch& batch, uint32_t row);

// Formats a location such as "topic \"sales\", partition 0, offset 73"
std::string location_of(std::string_view topic, RecordPosition record);

struct DroppedRows {
  int64_t count = 0;
  std::string reason = {};                    // why the last row was dropped
  std::optional<RecordPosition> record = {};  // the source record of that row
};

struct DroppedRowCounts {
  DroppedRows late;
  DroppedRows untimed;  // rows without a usable time for a window; reported as skipped
  DroppedRows failed;   // the count decreases when such a row is retracted
};

}  // namespace weir::streams
