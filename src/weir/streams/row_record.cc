#include "weir/streams/row_record.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/base/utf8.h"
#include "weir/codec/json.h"
#include "weir/codec/json_writer.h"
#include "weir/columnar/array.h"
#include "weir/columnar/json/json_envelope.h"
#include "weir/columnar/json/json_nulls.h"
#include "weir/columnar/json/json_reader.h"

namespace weir::streams {
namespace {

using columnar::TypeKind;
using columnar::Value;

constexpr std::string_view kSpace = " \n\r\t";
constexpr size_t kShownBytesMax = 60;

bool is_bare(TypeKind kind) { return columnar::is_number(kind) || kind == TypeKind::kBoolean || kind == TypeKind::kJsonb; }

void add_field(codec::JsonWriter& json, const columnar::Field& field, const Value& value) {
  json.key(field.name);
  value.is_null() ? json.null() : json.raw(record_json_of(value));
}

// Leaves the object open.
codec::JsonWriter row_object(const columnar::Schema& schema, std::span<const Value> row) {
  codec::JsonWriter json;
  json.begin_object();
  for (size_t i = 0; i < row.size(); ++i) add_field(json, schema.fields[i], row[i]);
  return json;
}

std::string_view trimmed(std::string_view text) { return trim(text, kSpace); }

bool is_object(std::string_view text) { return text.size() >= 2 && text.front() == '{' && text.back() == '}'; }

// Whether `text` is a boolean or looks like a number, and so cannot end the JSON value early.
bool is_token(std::string_view text) {
  return text == "true" || text == "false" ||
         (!text.empty() && text.find_first_not_of("0123456789+-.eE") == std::string_view::npos);
}

std::unexpected<Error> no_key(std::string_view key, std::string_view wanted) {
  std::string shown(key.substr(0, kShownBytesMax));
  const bool is_binary = !is_utf8(shown) || shown.contains('\0');
  if (is_binary && (key.size() == sizeof(int64_t) || key.size() == sizeof(int32_t))) {
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("the key is binary data, not {}; if it is a Java number, set key_format = '{}'", wanted,
                            key.size() == sizeof(int64_t) ? "long" : "integer"));
  }
  if (is_binary) shown = "binary data";
  return fail(ErrorCode::kInvalidArgument, fmt::format("the key is {}, not {}", shown.empty() ? "empty" : shown, wanted));
}

// Whether `text`, as the key of a string column, is not the string itself: it is a string in an envelope (json_envelope.h), or
// an object with only that column, as Debezium writes keys and as NULL is written. A string of such a form is written as an
// object too, so that different values have different keys. Every other key, such as one that a sink passes through, is
// unchanged.
bool is_reserved_key(const columnar::Schema& schema, const columnar::Field& field, std::string_view text) {
  const std::string_view payload = columnar::unwrap_json(text, schema.fields);
  if (payload.size() != text.size() && payload.starts_with('"')) return true;
  if (!is_object(payload)) return false;
  const Result<codec::JsonValue> object = codec::parse_json(payload);
  return object && object->fields.size() == 1 && equals_ignore_case(object->fields[0].name, field.name);
}

// The key's columns as the members of a JSON object, without the braces.
Result<std::string> key_fields(const columnar::Schema& schema, std::span<const size_t> key, std::string_view written) {
  const columnar::Field& first = schema.fields[key.front()];
  const bool is_text = key.size() == 1 && first.type.kind == TypeKind::kText && !is_reserved_key(schema, first, written);
  const std::string_view text = is_text ? written : columnar::unwrap_json(written, schema.fields);
  if (key.size() == 1 && text.size() != written.size() && !text.starts_with('{'))  // a payload that is a single JSON value
    return fmt::format("{}:{}", codec::json_string(first.name), text);
  if (key.size() == 1 && (is_text || !is_object(trimmed(text)))) {
    if (is_bare(first.type.kind) ? !is_token(text) : !is_utf8(text)) return no_key(text, name_of(first.type));
    return fmt::format("{}:{}", codec::json_string(first.name),
                       is_bare(first.type.kind) ? std::string(text) : codec::json_string(text));
  }
  const std::string_view object = trimmed(text);
  if (!is_object(object)) return no_key(text, "a JSON object with the columns of the PRIMARY KEY");
  return std::string(object.substr(1, object.size() - 2));
}

void append_json_value(std::string& json, const columnar::Column& column, uint32_t row) {
  const auto append_integer = [&](int64_t number) {
    const fmt::format_int digits(number);
    json.append(digits.data(), digits.size());
  };
  const auto needs_escape = [](char c) { return c == '"' || c == '\\' || static_cast<unsigned char>(c) < 0x20; };
  const TypeKind kind = column.type.kind;
  if (column.is_null(row)) {
    json += "null";
  } else if (kind == TypeKind::kBigint) {
    append_integer(column.get<int64_t>(row));
  } else if (kind == TypeKind::kInteger) {
    append_integer(column.get<int32_t>(row));
  } else if (kind == TypeKind::kText && std::ranges::count_if(column.text(row), needs_escape) == 0) {
    (json += '"').append(column.text(row)) += '"';
  } else {
    json += record_json_of(column.value(row));
  }
}

}  // namespace

RecordJson::RecordJson(const columnar::Schema& schema, std::span<const size_t> columns) {
  for (const size_t column : columns)
    members_.push_back({column, (members_.empty() ? "" : ",") + codec::json_string(schema.fields[column].name) + ':'});
}

void RecordJson::append(std::string& json, const columnar::Batch& batch, uint32_t row) const {
  json += '{';
  for (const Member& member : members_) append_json_value(json += member.prefix, *batch.columns[member.column], row);
  json += '}';
}

std::string record_json_of(const Value& value) {
  const auto* const bytes = std::get_if<std::string>(&value.datum);
  if (bytes != nullptr && value.type.kind == TypeKind::kBytea) return '"' + base64_encode(as_bytes(*bytes)) + '"';
  if (bytes == nullptr || value.type.element != TypeKind::kBytea) return columnar::json_of(value);
  const columnar::ColumnPtr elements = columnar::elements_of(*bytes, TypeKind::kBytea);
  codec::JsonWriter json;
  json.begin_array();
  for (uint32_t i = 0; i < elements->rows; ++i) json.raw(record_json_of(elements->value(i)));
  return json.end_array().take();
}

bool can_be_key(const columnar::Type& type) {
  switch (type.kind) {
    case TypeKind::kBoolean:
    case TypeKind::kSmallint:
    case TypeKind::kInteger:
    case TypeKind::kBigint:
    case TypeKind::kText:
    case TypeKind::kUuid:
    case TypeKind::kBytea:
    case TypeKind::kDate:
    case TypeKind::kTime:
    case TypeKind::kTimestamp:
    case TypeKind::kTimestamptz: return true;
    case TypeKind::kNumeric: return type.precision != 0;  // has a fixed scale
    default: return false;
  }
}

std::string record_value(const columnar::Schema& schema, std::span<const Value> row) {
  return row_object(schema, row).end_object().take();
}

std::string table_record_value(const columnar::Schema& schema, std::span<const Value> row) {
  codec::JsonWriter json = row_object(schema, row);
  columnar::JsonNullsWriter nulls;
  for (size_t i = 0; i < row.size(); ++i) nulls.add(schema.fields[i].name, row[i]);
  if (!nulls.empty() && !schema.find(columnar::kJsonNullsField)) json.key(columnar::kJsonNullsField).raw(nulls.json());
  return json.end_object().take();
}

std::string record_key(const columnar::Schema& schema, std::span<const Value> row, std::span<const size_t> key) {
  const auto is_reserved = [&](const Value& value) {
    return value.type.kind == TypeKind::kText &&
           is_reserved_key(schema, schema.fields[key.front()], std::get<std::string>(value.datum));
  };
  if (key.size() == 1 && !row[key.front()].is_null() && !is_reserved(row[key.front()])) {
    const Value& value = row[key.front()];
    if (value.type.kind == TypeKind::kText || value.type.kind == TypeKind::kJsonb) return std::get<std::string>(value.datum);
    std::string json = record_json_of(value);
    return json.starts_with('"') ? json.substr(1, json.size() - 2) : json;
  }
  codec::JsonWriter object;
  object.begin_object();
  for (const size_t column : key) add_field(object, schema.fields[column], row[column]);
  return object.end_object().take();
}

Result<std::string> record_fields(const columnar::Schema& schema, std::span<const size_t> key, std::string_view key_text,
                                  std::optional<std::string_view> value) {
  WEIR_TRY(std::string fields, key_fields(schema, key, key_text));
  if (!value) return "{" + fields + "}";
  const std::string_view object = trimmed(columnar::unwrap_json(*value, schema.fields));
  if (!is_object(object)) return std::string(*value);  // the JSON reader reports the error
  const std::string_view inside = object.substr(0, object.size() - 1);
  const bool is_empty = trimmed(inside.substr(1)).empty();
  return fmt::format("{}{}{}}}", inside, is_empty || trimmed(fields).empty() ? "" : ",", fields);
}

}  // namespace weir::streams
