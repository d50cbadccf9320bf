// The origin of a row (columnar::Batch::origins): copies of the source records that caused it. Performs no I/O.
//
// A null origin is unknown. An empty one belongs to a row of a source without a late topic.
//
// Format: docs/formats/epoch-log.md. The concatenation of two origins is an origin.
#pragma once

#include <string>
#include <string_view>

#include "weir/columnar/batch.h"
#include "weir/record/record.h"
#include "weir/streams/dropped_rows.h"
#include "weir/streams/ops/rank/rank_row.h"

namespace weir::streams {

using columnar::RowOrigin;

struct OriginRecord {
  std::string_view identity;  // equal for two copies of one record
  std::string_view source;
  std::string_view topic;
  RecordPosition position;
  TimestampMs timestamp = 0;
  std::string_view content;  // see pack_record()
};

RowOrigin make_origin(std::string_view source, std::string_view topic, PartitionIndex partition, const record::Record& record);
// Removes the first record from `origin`, which must not be empty.
OriginRecord take_origin_record(std::string_view& origin);

// Removes an origin that append_sized() has written.
inline RowOrigin take_sized_origin(std::string_view& bytes) { return std::make_shared<const std::string>(take_sized(bytes)); }

}  // namespace weir::streams
