#include "weir/streams/decode/schema_columns.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include <fmt/core.h>

#include "weir/base/parse_prefix.h"
#include "weir/base/text.h"
#include "weir/codec/json.h"
#include "weir/columnar/numeric.h"
#include "weir/schema/json/json_shapes.h"
#include "weir/schema/protobuf/proto_file.h"
#include "weir/schema/value_text.h"
#include "weir/streams/decode/avro_reader.h"
#include "weir/streams/decode/debezium_json.h"
#include "weir/streams/decode/format_decoder.h"
#include "weir/streams/decode/json_schema_layout.h"
#include "weir/streams/decode/resolved_schema.h"

namespace weir::streams {
namespace {

using columnar::Type;
using columnar::TypeKind;

Type sql_array_or_jsonb(Type element) {
  const bool is_nested = element.kind == TypeKind::kJsonb || element.kind == TypeKind::kArray;
  return is_nested ? Type{TypeKind::kJsonb} : columnar::array_of(element.kind);
}

// The type for a logical type of Avro, Kafka Connect or Debezium. `precision` is that of a decimal, or 0 if it is not known.
std::optional<Type> sql_type_of_logical(FieldEncoding encoding, int32_t precision, std::string_view connect_name) {
  using Encoding = FieldEncoding::Kind;
  switch (encoding.kind) {
    case Encoding::kDate: return Type{TypeKind::kDate};
    case Encoding::kTime: return Type{TypeKind::kTime};
    case Encoding::kTimestamp: return Type{TypeKind::kTimestamptz};
    case Encoding::kLocalTimestamp: return Type{TypeKind::kTimestamp};
    case Encoding::kDuration: return Type{TypeKind::kInterval};
    case Encoding::kScaledDecimal: return Type{TypeKind::kNumeric};
    case Encoding::kDecimal:
      if (precision < 1 || precision > columnar::kNumericDigitsMax || encoding.scale < 0 || encoding.scale > precision)
        return Type{TypeKind::kNumeric};
      return Type{TypeKind::kNumeric, static_cast<int16_t>(precision), static_cast<int16_t>(encoding.scale)};
    default: break;
  }
  if (connect_name == "io.debezium.data.Uuid") return Type{TypeKind::kUuid};
  if (connect_name == "io.debezium.time.ZonedTimestamp") return Type{TypeKind::kTimestamptz};
  if (connect_name == "io.debezium.data.Json") return Type{TypeKind::kJsonb};
  return std::nullopt;
}

Type sql_type_of_connect(const codec::JsonValue& type) {
  using enum TypeKind;
  if (const codec::JsonValue* const items = type.field("items")) return sql_array_or_jsonb(sql_type_of_connect(*items));
  const std::string_view digits = connect_attribute(type.field("parameters"), "connect.decimal.precision");
  const auto precision = parse_prefix<int32_t>(digits);
  if (const auto logical = sql_type_of_logical(encoding_of_connect_type(type), precision, connect_attribute(&type, "name")))
    return *logical;
  constexpr std::pair<std::string_view, TypeKind> kPlainTypes[] = {
      {"boolean", kBoolean}, {"int8", kSmallint}, {"int16", kSmallint}, {"int32", kInteger}, {"int64", kBigint},
      {"float", kFloat4},    {"double", kFloat8}, {"string", kText},    {"bytes", kBytea}};
  for (const auto& [name, kind] : kPlainTypes) {
    if (name == connect_attribute(&type, "type")) return {kind};
  }
  return {kJsonb};
}

Type sql_type_of_avro(const schema::AvroSchema& model, uint32_t index) {
  using enum schema::AvroKind;
  const schema::AvroType& type = model.types[without_null_branch(model, index)];
  if (const auto logical = sql_type_of_logical(avro_encoding(type), type.precision, type.connect_name)) return *logical;
  if (type.logical == schema::AvroLogical::kUuid) return {TypeKind::kUuid};
  if (type.logical == schema::AvroLogical::kDuration) return {TypeKind::kInterval};
  switch (type.kind) {
    case kBoolean: return {TypeKind::kBoolean};
    case kInt: return {TypeKind::kInteger};
    case kLong: return {TypeKind::kBigint};
    case kFloat: return {TypeKind::kFloat4};
    case kDouble: return {TypeKind::kFloat8};
    case kBytes:
    case kFixed: return {TypeKind::kBytea};
    case kNull:
    case kString:
    case kEnum: return {TypeKind::kText};
    case kArray: return sql_array_or_jsonb(sql_type_of_avro(model, type.children[0]));
    default: return {TypeKind::kJsonb};
  }
}

ReaderField field_for_column(const std::string& name, const ResolvedSchema* resolved, size_t type, size_t index) {
  if (resolved == nullptr || resolved->matches[type].type == kUnmatched) return {name, {}, {}};
  const ReaderMember& known = resolved->reader_field(type, index);
  return {known.name, known.aliases, known.default_json == "null" ? "" : known.default_json};
}

// Kafka Connect has written the default of a decimal in base64. Avro reads such a string as the bytes of another number.
bool has_base64_decimal_default(const schema::AvroType& type, const schema::AvroField& field) {
  const std::string_view text = field.default_json ? trim(*field.default_json, "\"") : "";
  return type.logical == schema::AvroLogical::kDecimal && text.ends_with('=') && base64_decode(text).has_value();
}

void add_avro_column(const schema::AvroSchema& model, const schema::AvroField& field, ReaderField column, SchemaColumns& result) {
  const schema::AvroType& written = model.types[without_null_branch(model, field.type)];
  const Type type = sql_type_of_avro(model, field.type);
  column.is_required = !field.default_json;
  column.is_composite = type.kind == TypeKind::kJsonb && written.kind != schema::AvroKind::kString;
  if (has_base64_decimal_default(written, field)) {
    result.warnings.push_back(fmt::format(
        "the default {} of field \"{}\" looks like base64, but in Avro each character is one byte, so records without the field "
        "have the value {}. Zero is \"\\u0000\"",
        *field.default_json, field.name,
        schema::json_of_decimal(as_bytes(trim(*field.default_json, "\"")), written.scale).value_or("")));
  }
  result.columns.push_back({std::move(column), type});
}

// The fields of one name in several branches share a column.
std::vector<SchemaColumn> union_columns(std::vector<SchemaColumn> fields) {
  std::vector<SchemaColumn> columns;
  std::map<std::string, size_t> by_name;
  for (SchemaColumn& field : fields) {
    field.field.is_required = false;
    const auto [entry, is_new] = by_name.try_emplace(field.field.column, columns.size());
    SchemaColumn& column = is_new ? columns.emplace_back(field) : columns[entry->second];
    if (column.type == field.type) continue;
    const bool are_integers = columnar::is_integer(column.type.kind) && columnar::is_integer(field.type.kind);
    column.type = {are_integers ? TypeKind::kBigint : TypeKind::kJsonb};
    column.field.is_composite = !are_integers;
  }
  return columns;
}

SchemaColumns columns_of_avro(const schema::AvroSchema& model, std::string_view scalar_name, bool unwraps_events,
                              const ResolvedSchema* resolved) {
  const schema::AvroField* const row = unwraps_events ? change_event_row(model) : nullptr;
  const uint32_t root = without_null_branch(model, row != nullptr ? row->type : model.root);
  const bool is_union = resolved != nullptr && model.types[root].kind == schema::AvroKind::kUnion;
  std::vector<uint32_t> records = is_union ? model.types[root].children : std::vector{root};
  std::erase_if(records, [&](uint32_t type) { return model.types[type].kind == schema::AvroKind::kNull; });
  SchemaColumns result{.columns = {}, .is_change_event = row != nullptr};
  if (records.empty() ||
      std::ranges::any_of(records, [&](uint32_t type) { return model.types[type].kind != schema::AvroKind::kRecord; })) {
    result.columns.push_back({{std::string(scalar_name), {}, {}}, sql_type_of_avro(model, model.root)});
    return result;
  }
  if (is_union) result.columns.push_back({{std::string(kTypeColumn), {}, {}}, {TypeKind::kText}});
  for (const uint32_t type : records) {
    const schema::AvroType& record = model.types[type];
    for (size_t i = 0; i < record.fields.size(); ++i)
      add_avro_column(model, record.fields[i], field_for_column(record.fields[i].name, resolved, type, i), result);
    result.type_names.emplace_back(simple_type_name(record.name));
    for (const std::string& alias : record.aliases) result.type_names.emplace_back(simple_type_name(alias));
  }
  if (is_union) result.columns = union_columns(std::move(result.columns));
  return result;
}

Type sql_type_of_proto(const schema::ProtoFile& file, const schema::ProtoField& field) {
  using enum schema::ProtoType;
  switch (field.type) {
    case kDouble: return {TypeKind::kFloat8};
    case kFloat: return {TypeKind::kFloat4};
    case kInt32:
    case kSint32:
    case kSfixed32: return {TypeKind::kInteger};
    case kUint64:
    case kFixed64: return {TypeKind::kNumeric, 20, 0};
    case kBool: return {TypeKind::kBoolean};
    case kString:
    case kEnum: return {TypeKind::kText};
    case kBytes: return {TypeKind::kBytea};
    case kGroup:
    case kMessage: break;
    default: return {TypeKind::kBigint};
  }
  const schema::ProtoMessage& message = file.messages[field.target];
  if (!message.is_built_in) return {TypeKind::kJsonb};
  if (message.name == "google.protobuf.Timestamp") return {TypeKind::kTimestamptz};
  if (message.name == "google.protobuf.Duration") return {TypeKind::kInterval};
  if (message.name == "confluent.type.Decimal") return {TypeKind::kNumeric};
  const bool is_wrapper = message.name.ends_with("Value") && message.fields.size() == 1 && !message.fields[0].is_message();
  return is_wrapper ? sql_type_of_proto(file, message.fields[0]) : Type{TypeKind::kJsonb};
}

Type sql_type_of_json(schema::JsonShapes& shapes, const schema::JsonShape& shape, bool is_element = false) {
  using enum TypeKind;
  if (shape.type == "array" && shape.items != nullptr && !is_element)
    return sql_array_or_jsonb(sql_type_of_json(shapes, shapes.shape(*shape.items), true));
  const auto precision = parse_prefix<int32_t>(shape.precision);
  if (const auto logical = sql_type_of_logical(json_shape_encoding(shape), precision, shape.connect_name)) return *logical;
  if (shape.type == "boolean") return {kBoolean};
  if (shape.type == "integer") return {kBigint};
  if (shape.type == "number") return {kFloat8};
  if (shape.type != "string") return {kJsonb};
  if (shape.connect_type == "bytes") return {kBytea};
  if (shape.format == "date-time") return {kTimestamptz};
  if (shape.format == "date") return {kDate};
  return {shape.format == "uuid" ? kUuid : kText};
}

SchemaColumns columns_of_json(const schema::JsonSchema& model, std::string_view scalar_name, bool unwraps_events) {
  schema::JsonShapes shapes(model);
  const codec::JsonValue& root = *model.documents.front();
  const std::vector<schema::JsonProperty> properties = shapes.properties({&root});
  const std::vector<schema::JsonProperty> row = shapes.change_event_row(properties);
  SchemaColumns result{.columns = {}, .is_change_event = unwraps_events && !row.empty()};
  for (const schema::JsonProperty& property : result.is_change_event ? row : properties)
    result.columns.push_back({{std::string(property.name), {}, {}}, sql_type_of_json(shapes, property.shape)});
  if (const Type type = sql_type_of_json(shapes, shapes.shape(root)); properties.empty() && type.kind != TypeKind::kJsonb)
    result.columns.push_back({{std::string(scalar_name), {}, {}}, type});
  return result;
}

SchemaColumns with_lowercase_names(SchemaColumns result) {
  std::set<std::string> taken;
  for (const SchemaColumn& column : result.columns) taken.insert(column.field.column);
  for (SchemaColumn& column : result.columns) {
    if (const std::string lowercase = ascii_lower(column.field.column); taken.insert(lowercase).second)
      column.field.column = lowercase;
  }
  return result;
}

}  // namespace

Result<SchemaColumns> columns_of_schema(const schema::Schema& schema, std::string_view message, std::string_view scalar_name,
                                        bool unwraps_events, const ResolvedSchema* resolved) {
  SchemaColumns result;
  if (const schema::AvroSchema* const avro = schema.avro())
    result = columns_of_avro(*avro, scalar_name, unwraps_events, resolved);
  if (const schema::ProtoFile* const file = schema.proto()) {
    const std::optional<uint32_t> index = find_message(*file, message);
    if (!index) return schema::invalid(fmt::format("the schema has no message \"{}\"", message));
    result.type_names.emplace_back(simple_type_name(file->messages[*index].name));
    for (const schema::ProtoField& field : file->messages[*index].fields) {
      const Type type = sql_type_of_proto(*file, field);
      result.columns.push_back({field_for_column(field.name, resolved, *index, result.columns.size()),
                                field.is_repeated ? sql_array_or_jsonb(type) : type});
    }
  }
  if (const schema::JsonSchema* const json = schema.json()) result = columns_of_json(*json, scalar_name, unwraps_events);
  if (result.columns.empty()) return schema::invalid("the schema has no fields; declare the columns");
  return with_lowercase_names(std::move(result));
}

SchemaColumns columns_of_connect_record(std::string_view record, std::string_view part) {
  const Result<codec::JsonValue> envelope = codec::parse_json(record);
  const codec::JsonValue* const schema = envelope ? envelope->field("schema") : nullptr;
  const codec::JsonValue* const fields = schema == nullptr ? nullptr : connect_fields(*schema, part);
  SchemaColumns result{.columns = {}, .is_change_event = true};
  for (size_t i = 0; fields != nullptr && i < fields->items.size(); ++i) {
    const codec::JsonValue& field = fields->items[i];
    if (connect_attribute(&field, "field") == "__deleted") continue;  // of a flattened event
    result.columns.push_back({{std::string(connect_attribute(&field, "field")), {}, {}}, sql_type_of_connect(field)});
  }
  return with_lowercase_names(std::move(result));
}

}  // namespace weir::streams
