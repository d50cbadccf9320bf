#include "weir/streams/decode/proto_reader.h"

#include <string>

#include "weir/schema/protobuf/proto_file.h"

namespace weir::streams {
namespace {

// What the JSON form does not show. Compatible versions of a field may be a string and bytes, or an enum and an integer.
FieldEncoding proto_field_encoding(const schema::ProtoFile& file, const schema::ProtoField& field) {
  using enum FieldEncoding::Kind;
  if (field.type == schema::ProtoType::kString || field.type_name == "google.protobuf.StringValue") return {kString};
  if (field.type == schema::ProtoType::kBytes || field.type_name == "google.protobuf.BytesValue") return {kBytes};
  return {.kind = kText, .symbols = field.type == schema::ProtoType::kEnum ? &file.enums[field.target] : nullptr};
}

// Also for the fields of a ROW.
void add_proto_encodings(const schema::ProtoFile& file, uint32_t message, const RowWriter& row, size_t parent,
                         FieldEncodings& encodings) {
  for (const schema::ProtoField& field : file.messages[message].fields) {
    const size_t column = row.find(parent, field.name);
    if (column == RowWriter::kNoColumn) continue;
    encodings.by_column[column] = proto_field_encoding(file, field);
    if (field.is_message() && row.is_row(column)) add_proto_encodings(file, field.target, row, column, encodings);
  }
}

}  // namespace

ProtoReader::ProtoReader(const schema::ProtoFile& file, uint32_t message, RowWriter& row, size_t scalar_column)
    : file_(file),
      message_(message),
      row_(row),
      scalar_column_(scalar_column),
      encodings_{.otherwise = {FieldEncoding::Kind::kText}} {
  add_proto_encodings(file, message, row, RowWriter::kNoColumn, encodings_);
}

std::optional<RecordType> ProtoReader::record_type() const {
  const schema::ProtoMessage& message = file_.messages[message_];
  if (message.is_built_in) return std::nullopt;
  RecordType type{message.name, {}, {}};
  for (const schema::ProtoField& field : message.fields) type.columns.push_back(row_.find(RowWriter::kNoColumn, field.name));
  return type;
}

Result<void> ProtoReader::read(std::string_view payload) {
  WEIR_TRY(const std::string json, schema::proto_to_json(file_, message_, payload));
  return row_.set_value(scalar_column_, json, encodings_);
}

}  // namespace weir::streams
