// Rejects the values of a Debezium event in JSON that a source cannot know, instead of reading NULL or a wrong time. Pure.
//
// Owner: a FormatDecoder whose format has event_columns.
#pragma once

#include <string_view>
#include <vector>

#include "weir/streams/decode/debezium_json.h"

namespace weir::streams {

class EventCheck {
 public:
  EventCheck(const SourceDefinition& source, RowWriter& row);

  // Call it after the row has been read from `after`, which is part of the last event of `json`.
  void check(const DebeziumJson& json, std::string_view after, int64_t timestamp_ms);

 private:
  // The value of a column's field; empty if `after` has none.
  std::string_view value_in(std::string_view after, size_t column) const;

  RowWriter& row_;
  int64_t since_ms_ = 0;
  std::vector<size_t> required_;
  std::vector<size_t> missing_;  // of those, in the current event
  std::vector<size_t> times_;    // those to which time_unit would give another unit than microseconds
};

}  // namespace weir::streams
