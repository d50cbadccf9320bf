// Writes rows as Protobuf messages, and derives a .proto file from columns (docs/data-formats.md).
#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/base/varint.h"
#include "weir/codec/append_varint.h"
#include "weir/columnar/array.h"
#include "weir/columnar/time/calendar.h"
#include "weir/schema/protobuf/proto_file.h"
#include "weir/streams/encode/data_encoder.h"

namespace weir::streams {
namespace {

using codec::append_unsigned_varint;
using columnar::TypeKind;
using columnar::Value;
using schema::ProtoField;
using schema::ProtoMessage;
using schema::ProtoType;
using schema::WireType;

std::string_view derived_proto_type(TypeKind kind) {
  switch (kind) {
    case TypeKind::kBoolean: return "bool";
    case TypeKind::kSmallint:
    case TypeKind::kInteger: return "int32";
    case TypeKind::kBigint: return "int64";
    case TypeKind::kFloat4: return "float";
    case TypeKind::kFloat8: return "double";
    case TypeKind::kBytea: return "bytes";
    case TypeKind::kTimestamptz: return ".google.protobuf.Timestamp";
    default: return "string";
  }
}

uint64_t proto_tag_of(const ProtoField& field) {
  return (static_cast<uint64_t>(field.number) << 3) | std::to_underlying(wire_type_of(field.type));
}

Result<void> append_proto_integer(std::string& out, const ProtoField& field, int64_t number) {
  const ProtoType type = field.type;
  const bool is_int32 = type == ProtoType::kInt32 || type == ProtoType::kSint32 || type == ProtoType::kSfixed32;
  const bool is_uint32 = type == ProtoType::kUint32 || type == ProtoType::kFixed32;
  const bool is_uint64 = type == ProtoType::kUint64 || type == ProtoType::kFixed64;
  if ((is_int32 && !std::in_range<int32_t>(number)) || (is_uint32 && !std::in_range<uint32_t>(number)) ||
      (is_uint64 && number < 0))
    return unwritable(fmt::format("{} is out of range for {}", number, field.type_name));
  const auto bits = static_cast<uint64_t>(number);
  if (const WireType wire_type = wire_type_of(type); wire_type != WireType::kVarint)
    append_little_endian(out, bits, wire_type == WireType::kFixed64 ? sizeof(uint64_t) : sizeof(uint32_t));
  else
    append_unsigned_varint(out, type == ProtoType::kSint32 || type == ProtoType::kSint64 ? zigzag(number) : bits);
  return {};
}

// The body of google.protobuf.Timestamp, google.type.Date or google.type.TimeOfDay, whose fields are integers numbered from 1.
Result<std::string> proto_time_message(const Value& value) {
  using namespace columnar::detail;
  constexpr int64_t kNsPerUs = 1000;
  constexpr int64_t kYearMax = 9999;
  const int64_t number = std::get<int64_t>(value.datum);
  std::vector<int64_t> parts;
  if (value.type.kind == TypeKind::kTime) {
    parts = {number / kHourUs, number % kHourUs / kMinuteUs, number % kMinuteUs / kSecondUs, number % kSecondUs * kNsPerUs};
  } else {
    const bool is_date = value.type.kind == TypeKind::kDate;
    const CivilDate date = civil_of(is_date ? number : floor_days(number));
    if (date.year < 1 || date.year > kYearMax) return unwritable(text_of(value) + " is outside Protobuf's years 1 to 9999");
    const int64_t seconds = floor_divide(number, kSecondUs);
    parts = is_date ? std::vector<int64_t>{date.year, date.month, date.day}
                    : std::vector<int64_t>{seconds, (number - seconds * kSecondUs) * kNsPerUs};
  }
  std::string body;
  for (size_t i = 0; i < parts.size(); ++i) {
    if (parts[i] == 0) continue;
    append_unsigned_varint(body, (i + 1) << 3);
    append_unsigned_varint(body, static_cast<uint64_t>(parts[i]));
  }
  return body;
}

class ProtoEncoder final : public DataEncoder {
 public:
  explicit ProtoEncoder(std::shared_ptr<const schema::Schema> schema) : schema_(std::move(schema)), file_(*schema_->proto()) {}

  Result<const ProtoMessage*> select_message(std::string_view name, bool has_indexes) {
    std::vector<int64_t> path;
    const ProtoMessage* const message = find_message(file_.top_level, name, path);
    if (message == nullptr) return unwritable(fmt::format("the schema has no message \"{}\"", name));
    if (path.size() == 1 && path.front() == 0) path.clear();  // the short form
    if (has_indexes) codec::append_signed_varint(indexes_, std::ssize(path));
    for (size_t i = 0; has_indexes && i < path.size(); ++i) codec::append_signed_varint(indexes_, path[i]);
    return message;
  }

  Result<void> bind(std::string_view name, bool has_indexes, const EncodedColumns& columns) {
    WEIR_TRY(const ProtoMessage* const message, select_message(name, has_indexes));
    std::vector<std::string_view> names;
    for (const ProtoField& field : message->fields) names.emplace_back(field.name);
    WEIR_TRY(const std::vector<const EncodedColumn*> matched, match_fields(names, columns));
    for (size_t i = 0; i < matched.size(); ++i) {
      const ProtoField& field = message->fields[i];
      if (matched[i] == nullptr && field.is_required)
        return unwritable(fmt::format("there is no column for the required field \"{}\"", field.name));
      if (matched[i] != nullptr) WEIR_CHECK(add_field(field, *matched[i]));
    }
    return {};
  }

  Result<void> add_field(const ProtoField& field, const EncodedColumn& column) {
    const columnar::Type& type = column.type;
    if (field.is_repeated != (type.kind == TypeKind::kArray) || !accepts(field, field.is_repeated ? type.element : type.kind))
      return mismatched_field(column, (field.is_repeated ? "repeated " : "") + field.type_name);
    fields_.emplace_back(&field, column);
    return {};
  }

  Result<void> encode(std::span<const Value> row, std::string& out) const override {
    out += indexes_;
    std::vector<std::string_view> set_oneofs;
    for (const auto& [field, column] : fields_) {
      const Value& value = row[column.index];
      Result<void> appended = field->is_repeated ? append_repeated(out, *field, value) : append(out, *field, value);
      if (!field->oneof.empty() && !value.is_null()) {
        if (std::ranges::count(set_oneofs, field->oneof) > 0)
          appended = unwritable(fmt::format("another field of oneof {} is set too", field->oneof));
        set_oneofs.emplace_back(field->oneof);
      }
      if (!appended) return unwritable_column(column, appended.error());
    }
    return {};
  }

 private:
  // Appends the position of the message in each enclosing scope to `path`.
  const ProtoMessage* find_message(const std::vector<uint32_t>& scope, std::string_view name, std::vector<int64_t>& path) const {
    int64_t position = 0;
    for (const uint32_t index : scope) {
      const ProtoMessage& message = file_.messages[index];
      if (message.is_map_entry && !file_.counts_map_entries) continue;
      path.push_back(position++);
      if (name.empty() || message.name == name || message.name == fmt::format("{}.{}", file_.package, name)) return &message;
      if (const ProtoMessage* const nested = find_message(message.nested, name, path)) return nested;
      path.pop_back();
    }
    return nullptr;
  }

  // The field `value` of a message such as google.protobuf.Int64Value; null for every other message.
  const ProtoField* wrapped_field(const ProtoField& field) const {
    const ProtoMessage& message = file_.messages[field.target];
    return message.is_built_in && message.fields.size() == 1 && message.fields.front().name == "value" ? &message.fields.front()
                                                                                                       : nullptr;
  }

  bool accepts(const ProtoField& field, TypeKind kind) const {
    switch (field.type) {
      case ProtoType::kBool: return kind == TypeKind::kBoolean;
      case ProtoType::kFloat:
      case ProtoType::kDouble: return is_float(kind);
      case ProtoType::kString: return is_written_as_string(kind);
      case ProtoType::kBytes: return kind == TypeKind::kBytea;
      case ProtoType::kEnum: return kind == TypeKind::kText;
      case ProtoType::kGroup: return false;
      case ProtoType::kMessage: break;
      default: return is_integer(kind);
    }
    if (const ProtoField* const wrapped = wrapped_field(field)) return accepts(*wrapped, kind);
    const std::string& name = file_.messages[field.target].name;
    if (name == "google.protobuf.Timestamp") return kind == TypeKind::kTimestamp || kind == TypeKind::kTimestamptz;
    return (name == "google.type.Date" && kind == TypeKind::kDate) ||
           (name == "google.type.TimeOfDay" && kind == TypeKind::kTime);
  }

  Result<void> append_repeated(std::string& out, const ProtoField& field, const Value& array) const {
    if (array.is_null()) return unwritable("Protobuf cannot tell a NULL array from an empty one; use coalesce(..., '{}')");
    const columnar::ColumnPtr elements = columnar::elements_of(std::get<std::string>(array.datum), array.type.element);
    for (uint32_t i = 0; i < elements->rows; ++i) {
      if (elements->is_null(i)) return unwritable("an array in Protobuf cannot contain NULL");
      WEIR_CHECK(append(out, field, elements->value(i)));
    }
    return {};
  }

  Result<void> append(std::string& out, const ProtoField& field, const Value& value) const {
    if (value.is_null() && (field.is_required || !field.has_presence))
      return unwritable("the field is not optional, so it cannot be NULL");
    if (value.is_null()) return {};
    const size_t start = out.size();
    append_unsigned_varint(out, proto_tag_of(field));
    const size_t payload = out.size();
    WEIR_CHECK(append_payload(out, field, value));
    // Other serializers omit such a default value too, and equal keys must have equal bytes.
    if (!field.has_presence && !field.is_repeated && out.find_first_not_of('\0', payload) == std::string::npos) out.resize(start);
    return {};
  }

  Result<void> append_payload(std::string& out, const ProtoField& field, const Value& value) const {
    Result<std::string> body;
    switch (field.type) {
      case ProtoType::kBool: out += static_cast<char>(std::get<bool>(value.datum)); return {};
      case ProtoType::kFloat: return append_float(out, std::get<double>(value.datum));
      case ProtoType::kDouble: append_double(out, std::get<double>(value.datum)); return {};
      case ProtoType::kEnum:
        for (const auto& [number, name] : file_.enums[field.target]) {
          if (name == std::get<std::string>(value.datum)) return append_proto_integer(out, field, number);
        }
        return unwritable(fmt::format("the value is not a name in enum {}", field.type_name));
      case ProtoType::kString: body = portable_text(value); break;
      case ProtoType::kBytes: body = std::get<std::string>(value.datum); break;
      case ProtoType::kMessage:
        if (const ProtoField* const wrapped = wrapped_field(field))
          WEIR_CHECK(append(*body, *wrapped, value));
        else
          body = proto_time_message(value);
        break;
      default: return append_proto_integer(out, field, std::get<int64_t>(value.datum));
    }
    if (!body) return fail(body.error());
    append_unsigned_varint(out, body->size());
    out += *body;
    return {};
  }

  std::shared_ptr<const schema::Schema> schema_;
  const schema::ProtoFile& file_;
  std::string indexes_;
  std::vector<std::pair<const ProtoField*, EncodedColumn>> fields_;  // ordered by number
};

}  // namespace

std::string derived_proto_schema(const EncodedColumns& columns, std::string_view package, std::string_view name) {
  std::string fields;
  bool has_timestamp = false;
  for (size_t i = 0; i < columns.size(); ++i) {
    const bool is_array = columns[i].type.kind == TypeKind::kArray;
    const TypeKind kind = is_array ? columns[i].type.element : columns[i].type.kind;
    const bool is_message = kind == TypeKind::kTimestamptz;
    has_timestamp = has_timestamp || is_message;
    const std::string_view singular = is_message ? "" : "optional ";
    fields += fmt::format("  {}{} {} = {};\n", is_array ? "repeated " : singular, derived_proto_type(kind),
                          schema_name_of(columns[i].name), i + 1);
  }
  return fmt::format("syntax = \"proto3\";\npackage {};\n{}message {} {{\n{}}}\n", package,
                     has_timestamp ? "import \"google/protobuf/timestamp.proto\";\n" : "", name, fields);
}

Result<DataEncoderPtr> make_proto_encoder(std::shared_ptr<const schema::Schema> schema, std::string_view message,
                                          bool has_indexes, const EncodedColumns& columns) {
  auto encoder = std::make_unique<ProtoEncoder>(std::move(schema));
  WEIR_CHECK(encoder->bind(message, has_indexes, columns));
  return DataEncoderPtr(std::move(encoder));
}

Result<DataEncoderPtr> make_proto_field_encoder(std::shared_ptr<const schema::Schema> schema, uint32_t type, size_t field,
                                                const EncodedColumn& column) {
  const ProtoField& written = schema->proto()->messages[type].fields[field];
  auto encoder = std::make_unique<ProtoEncoder>(std::move(schema));
  WEIR_CHECK(encoder->add_field(written, column));
  return DataEncoderPtr(std::move(encoder));
}

Result<std::string> proto_message_indexes(std::shared_ptr<const schema::Schema> schema, std::string_view message) {
  ProtoEncoder encoder(std::move(schema));
  WEIR_CHECK(encoder.select_message(message, true));
  std::string indexes;
  WEIR_CHECK(encoder.encode({}, indexes));
  return indexes;
}

}  // namespace weir::streams
