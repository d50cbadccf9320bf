// Reads Avro values of one writer's schema into the columns of a source. Fields are matched to columns once (field_columns.h).
// The fields of other columns are skipped without being converted.
//
// Owner: a FormatDecoder. The schema, the RowWriter and the ResolvedSchema outlive it. Performs no I/O.
//
// Input: untrusted payloads. The time and the depth are limited as in schema/limits.h.
//
// Errors: kInvalidArgument if the payload does not match the schema. This does not depend on which columns are read.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/reader.h"
#include "weir/schema/avro/avro_schema.h"
#include "weir/streams/decode/field_columns.h"
#include "weir/streams/record_format.h"

namespace weir::streams {

// The parts of one of Debezium's change events, still encoded. A row is empty if it is null.
struct ChangeEventParts {
  std::string_view op;
  std::string_view before;
  std::string_view after;
  std::string_view transaction;
};

// The type that a union has besides null, or `type` itself.
uint32_t without_null_branch(const schema::AvroSchema& schema, uint32_t type);
// The type of the field "after" if `schema` describes Debezium's change events; otherwise null.
const schema::AvroField* change_event_row(const schema::AvroSchema& schema);
// Removes the branch of the union at the root from the start of `data`, and returns its type.
Result<uint32_t> take_avro_branch(const schema::AvroSchema& schema, std::string_view& data);

class AvroReader {
 public:
  // Reads values of `type` in an avro_schema_for_json(). One that is not a record is read into `scalar_column`.
  AvroReader(const schema::AvroSchema& schema, uint32_t type, const FieldColumns& columns, size_t scalar_column);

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
  // A column that the schema lacks.
  struct MissingField {
    size_t column;
    std::string_view json;  // the default
    FieldEncoding encoding;
    bool overrides;     // see FieldColumn
    std::string error;  // if it is not empty, there is no default
  };
  struct Step {
    uint32_t type;
    size_t column = RowWriter::kNoColumn;
    std::vector<Step> fields = {};           // if the type is a record, or an optional one, whose fields are columns
    bool is_composite = false;               // see ReaderField
    std::vector<Step> copies = {};           // for other columns that read the same field
    bool is_simple = true;                   // none of these three applies
    std::vector<MissingField> missing = {};  // of `fields`
  };

  void plan_fields(Step& record, const FieldColumns& columns) const;
  void set_missing(const Step& record);
  void read_field(const Step& step);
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
  RowWriter& row_;
  std::vector<Node> nodes_;  // by type
  Step root_;
  bool has_columns_ = true;

  Reader in_{ByteView()};
  uint64_t values_left_ = 0;  // a block can declare any number of items that take no bytes
  bool has_too_many_values_ = false;
  bool is_too_deep_ = false;
  size_t bytes_max_ = 0;  // of the columns of one record that can be larger than their encoding
  size_t bytes_left_ = 0;
  bool is_exact_ = false;  // RowWriter::is_exact() of the column that is being read
};

}  // namespace weir::streams
