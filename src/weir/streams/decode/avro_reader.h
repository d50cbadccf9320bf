// Reads Avro values of one writer's schema into the columns of a source. Fields are matched to columns once, by name or alias.
// The fields of other columns are skipped without being converted.
//
// Owner: a FormatDecoder. The schema, the RowWriter and the reader's fields outlive it. Performs no I/O.
//
// Input: untrusted payloads. The time and the depth are limited as in schema/limits.h.
//
// Errors: kInvalidArgument if the payload does not match the schema. This does not depend on which columns are read.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/reader.h"
#include "weir/schema/avro/avro_schema.h"
#include "weir/streams/decode/row_writer.h"
#include "weir/streams/record_format.h"

namespace weir::streams {

// The parts of one of Debezium's change events, still encoded. A row is empty if it is null.
struct ChangeEventParts {
  std::string_view op;
  std::string_view before;
  std::string_view after;
};

// The type that a union has besides null, or `type` itself.
uint32_t without_null_branch(const schema::AvroSchema& schema, uint32_t type);
// The type of the field "after" if `schema` describes Debezium's change events; otherwise null.
const schema::AvroField* change_event_row(const schema::AvroSchema& schema);

class AvroReader {
 public:
  // A value that is not a record is read into `scalar_column`. If `reads_events` is set, `schema` describes change events.
  AvroReader(const schema::AvroSchema& schema, RowWriter& row, std::span<const ReaderField> reader_fields, size_t scalar_column,
             bool reads_events);

  bool reads_events() const { return reads_events_; }
  // Nullopt if a value or row is not a record.
  std::optional<RecordType> record_type() const;
  Result<ChangeEventParts> split_event(std::string_view payload);
  // Reads a value, or a row of a change event.
  Result<void> read(std::string_view payload);

 private:
  // What is needed of an AvroType for each value.
  struct Node {
    schema::AvroKind kind;
    FieldEncoding encoding;
    bool is_optional = false;  // a union of null and one other type
    std::span<const uint32_t> children = {};
  };
  struct Step {
    uint32_t type;
    size_t column = RowWriter::kNoColumn;
    std::vector<Step> fields = {};  // if the type is a record, or an optional one, whose fields are columns
    bool is_composite = false;      // see ReaderField
  };
  // A column that the schema lacks.
  struct MissingField {
    size_t column;
    const ReaderField* field;
    std::string error;  // if it is empty, the column has the field's default
  };

  std::vector<Step> plan_fields(uint32_t type, size_t parent, std::span<const ReaderField> reader_fields) const;
  void plan_missing_fields(std::span<const ReaderField> reader_fields);
  Result<std::string> json_since(uint32_t type, ByteView rest);
  bool spend_bytes(size_t bytes);
  void fail_too_large();
  void start(std::string_view payload);
  Result<void> end() const;
  void read_step(const Step& step);
  void read_value(uint32_t type, size_t column);
  void reject(size_t column, std::string_view value);
  bool add_value(uint32_t type, columnar::ColumnBuilder& into);
  bool add_array(const Node& node, columnar::ColumnBuilder& into);
  bool add_bytes(uint32_t type, std::string_view bytes, columnar::ColumnBuilder& into) const;
  void skip(uint32_t type, size_t depth);
  uint32_t read_branch(const Node& node);
  uint64_t read_block_count();
  std::string_view read_bytes() { return as_text(in_.bytes(static_cast<size_t>(in_.varlong()))); }
  std::string_view since(ByteView rest) const { return as_text(rest.first(rest.size() - in_.remaining())); }

  const schema::AvroSchema& schema_;
  std::optional<schema::AvroSchema> resolved_;  // if nested records have other names or more fields in the reader's schema
  RowWriter& row_;
  bool reads_events_;
  std::vector<Node> nodes_;  // by type
  Step root_;
  bool has_columns_ = true;
  std::vector<MissingField> missing_;

  Reader in_{ByteView()};
  uint64_t values_left_ = 0;  // a block can declare any number of items that take no bytes
  bool has_too_many_values_ = false;
  bool is_too_deep_ = false;
  size_t bytes_max_ = 0;  // of the columns of one record that can be larger than their encoding
  size_t bytes_left_ = 0;
};

}  // namespace weir::streams
