// Reads one type of Protobuf message into the columns of a source, through its JSON form. Fields are matched to columns by name.
//
// Owner: a FormatDecoder. The file and the RowWriter outlive it. Performs no I/O.
//
// Errors: kInvalidArgument if the payload is not such a message.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "weir/streams/decode/row_writer.h"

namespace weir::schema {
struct ProtoFile;
}

namespace weir::streams {

class ProtoReader {
 public:
  // A message whose JSON form is not an object is read into `scalar_column`.
  ProtoReader(const schema::ProtoFile& file, uint32_t message, RowWriter& row, size_t scalar_column);

  // Nullopt for the messages that stand for a single value, such as google.protobuf.Timestamp.
  std::optional<RecordType> record_type() const;
  Result<void> read(std::string_view payload);

 private:
  const schema::ProtoFile& file_;
  uint32_t message_;
  RowWriter& row_;
  size_t scalar_column_;
  FieldEncodings encodings_;
};

}  // namespace weir::streams
