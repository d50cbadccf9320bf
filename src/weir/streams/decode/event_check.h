// Finds the values of a Debezium event that a source cannot know. If its format has event_columns, it rejects them instead of
// reading NULL or a wrong time. Other sources keep their rows, and only report them. Pure.
//
// Owner: a FormatDecoder.
#pragma once

#include <string_view>
#include <vector>

#include "weir/streams/decode/debezium_json.h"
#include "weir/streams/decode/version_reader.h"
#include "weir/streams/source/source_batch.h"

namespace weir::streams {

class EventCheck {
 public:
  EventCheck(const SourceDefinition& source, RowWriter& row);

  // Call it after `row` has been read. It is part of the last event of `avro`, or if that is null of `json`.
  void check(std::string_view row, const DebeziumJson& json, const VersionReader* avro, int64_t timestamp_ms);
  Result<void> check_transaction(const ChangeEventParts& event, int64_t timestamp_ms);
  // That of the last row; nullopt if none has been checked since the last call.
  std::optional<SourceBatch::Doubt> take_doubt() { return std::exchange(last_, std::nullopt); }

 private:
  // The value of a column's field; empty if `row` has none.
  std::string_view value_in(std::string_view row, size_t column) const;
  void fail_field(size_t column, SourceBatch::Doubt& doubt, std::string_view reason);

  const SourceDefinition& source_;
  RowWriter& row_;
  const EventColumns* known_;  // null if the source only reports
  std::vector<size_t> required_;
  std::vector<size_t> missing_;  // of those, in the last event
  std::vector<size_t> times_;    // those to which time_unit would give another unit than microseconds
  SourceBatch::Doubt lasting_;   // a later event does not remove it
  std::optional<SourceBatch::Doubt> last_;
};

}  // namespace weir::streams
