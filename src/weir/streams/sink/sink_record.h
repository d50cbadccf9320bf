// Encodes a row of a sink's result as the key and the value of a record. Performs no I/O.
//
// Owner: TopicSink.
//
// Format: see streams/row_record.h and encode/row_encoder.h.
#pragma once

#include <string>
#include <vector>

#include "weir/streams/row_record.h"
#include "weir/streams/sink/sink_definition.h"

namespace weir::streams {

bool writes_change_events(const SinkDefinition& sink);

class SinkRecord {
 public:
  // `sink` outlives this object.
  explicit SinkRecord(const SinkDefinition& sink);

  // Sets key() and value(). `now` is the time of a change event. Errors: the format cannot represent the row.
  Result<void> encode(const columnar::Batch& batch, uint32_t row, TimestampMs now);
  // Empty if the sink's records have no key.
  const std::string& key() const { return key_; }
  const std::string& value() const { return value_; }

 private:
  const SinkDefinition& sink_;
  const std::optional<std::vector<size_t>> key_columns_;
  const RecordJson key_json_;
  const RecordJson value_json_;
  std::vector<columnar::Value> values_;
  std::string key_;
  std::string value_;
};

}  // namespace weir::streams
