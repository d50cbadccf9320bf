// Reads the keys or the values that have one Avro or Protobuf schema. It keeps a reader for each type of message, and for each
// branch of a union of records.
//
// Owner: a FormatDecoder. The source, the schema and the RowWriter outlive it. Performs no I/O.
//
// Errors: kInvalidArgument if the data does not match the schema, or if its type is not one that the source reads.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <vector>

#include "weir/streams/decode/avro_reader.h"
#include "weir/streams/decode/proto_reader.h"

namespace weir::streams {

class VersionReader {
 public:
  // `earlier` is as for resolve_writer_schema().
  VersionReader(const SourceDefinition& source, bool is_key, const schema::Schema& schema, const SchemaVersions& earlier,
                RowWriter& row);
  VersionReader(const VersionReader&) = delete;
  VersionReader& operator=(const VersionReader&) = delete;

  bool reads_events() const { return reads_events_; }
  Result<ChangeEventParts> split_event(std::string_view data) { return only_->avro->split_event(data); }
  // Whether the rows of those events have the field of a column.
  bool has_field(size_t column) const { return event_fields_.contains(column); }
  // `data` follows the schema ID, or is a row of a change event.
  Result<void> read(std::string_view data);

 private:
  static constexpr size_t kTypesMax = 256;  // for an Avro union; beyond that they are compiled again

  struct TypeReader {
    std::optional<AvroReader> avro;
    std::optional<ProtoReader> proto;
    Result<void> fits;  // see check_type()
    std::string_view name;
    size_t name_column = RowWriter::kNoColumn;  // see kTypeColumn
    std::vector<size_t> missing_key_columns;
  };

  bool reads_branches() const;
  Result<TypeReader*> take_type(std::string_view& data);
  TypeReader& reader_of(uint32_t type);
  Result<void> check_indexes(uint32_t type, std::string_view data) const;
  Result<void> check_type(const RecordType& type) const;

  const SourceDefinition& source_;
  const schema::Schema& schema_;
  const ResolvedSchema resolved_;
  const FieldColumns columns_;
  size_t scalar_column_ = RowWriter::kNoColumn;
  schema::AvroSchema avro_;  // these two have the reader's names and defaults
  schema::ProtoFile proto_;
  bool reads_events_ = false;
  std::set<size_t> event_fields_;
  std::optional<uint32_t> named_;  // the message of the option `message`
  std::map<uint32_t, TypeReader> types_;
  TypeReader* only_ = nullptr;  // null if the data names its type
};

}  // namespace weir::streams
