// Reads a JSON record whose envelope of Kafka Connect declares dates, times or decimals. Pure.
//
// Owner: the RowDecoder of a source in JSON, which reads all other records itself.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "weir/record/record.h"
#include "weir/streams/decode/debezium_json.h"

namespace weir::streams {

class ConnectRecordReader {
 public:
  // `columns` are as for RowWriter.
  ConnectRecordReader(SourceDefinition source, std::span<const size_t> columns);

  static bool may_read(const record::Record& record) {
    return record.value && as_text(*record.value).starts_with(R"({"schema":)");
  }
  // Sets the columns of one row. Nullopt if the record is not of this kind.
  std::optional<Result<void>> read(const record::Record& record, columnar::BatchBuilder& rows,
                                   std::vector<columnar::FieldError>& errors);

 private:
  Result<void> read_fields(const record::Record& record, std::string_view payload, const FieldEncodings& encodings);

  const SourceDefinition source_;
  RowWriter row_;
  DebeziumJson json_{row_};
};

}  // namespace weir::streams
