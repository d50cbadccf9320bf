// Functions that build jsonb from SQL values.
#include <fmt/core.h>

#include "weir/codec/json_writer.h"
#include "weir/columnar/array.h"
#include "weir/columnar/expression/array_call.h"
#include "weir/columnar/json/json_text.h"
#include "weir/columnar/time/session_zone.h"
#include "weir/columnar/time/zoned_text.h"

namespace weir::columnar {
namespace {

using enum TypeKind;

constexpr size_t kPartsMax = 1000;

Result<Type> json_of_any(std::string_view, std::vector<ExpressionPtr>& arguments) {
  for (ExpressionPtr& argument : arguments) {
    if (argument->type().kind != kUnknown) continue;
    WEIR_TRY(argument, make_cast(std::move(argument), {kText}));
  }
  return Type{kJsonb};
}

// PostgreSQL writes the time zone as an offset: +00:00. Intervals are in the session's style.
std::string json_with_zone(const Value& value) {
  const TypeKind scalar = value.type.kind == kArray ? value.type.element : value.type.kind;
  if (value.is_null() || (scalar != kTimestamptz && scalar != kInterval)) return json_of(value);
  if (value.type.kind == kInterval) return fmt::format("\"{}\"", text_of(value));
  if (value.type.kind == kTimestamptz) return fmt::format("\"{}\"", iso_text(std::get<int64_t>(value.datum), session_zone()));
  const ColumnPtr elements = elements_of(std::get<std::string>(value.datum), scalar);
  codec::JsonWriter json;
  json.begin_array();
  for (uint32_t i = 0; i < elements->rows; ++i) json.raw(json_with_zone(elements->value(i)));
  return json.end_array().take();
}

// Booleans and times are spelled as in JSON values.
std::string key_text(const Value& value) {
  const TypeKind kind = value.type.kind;
  if (kind == kBoolean) return json_of(value);
  if (kind != kTimestamp && kind != kTimestamptz) return text_of(value);
  const std::string quoted = json_with_zone(value);
  return quoted.substr(1, quoted.size() - 2);
}

std::string json_at(const ArrayRow& row, size_t argument) {
  return row.is_null(argument) ? "null" : json_with_zone(row.value(argument)->value(0));
}

// Appends `json` in canonical form.
void add_json(const ArrayRow& row, std::string_view json) {
  const auto text = jsonb_text(json);
  if (!text) return row.fail(SqlState::kStatementTooComplex, json_depth_message());
  row.out.add_text(*text);
}

void json_value(const ArrayRow& row) { add_json(row, json_at(row, 0)); }

void json_list(const ArrayRow& row) {
  codec::JsonWriter json;
  json.begin_array();
  for (size_t i = 0; i < row.arguments.size(); ++i) json.raw(json_at(row, i));
  add_json(row, json.end_array().take());
}

void json_object(const ArrayRow& row) {
  if (row.arguments.size() % 2 != 0)
    return row.fail(SqlState::kInvalidParameterValue, "argument list must have even number of elements");
  codec::JsonWriter json;
  json.begin_object();
  for (size_t i = 0; i < row.arguments.size(); i += 2) {
    if (row.is_null(i))
      return row.fail(SqlState::kInvalidParameterValue, fmt::format("argument {}: key must not be null", i + 1));
    if (const TypeKind kind = row.arguments[i].column().type.kind; kind == kArray || kind == kJsonb)
      return row.fail(SqlState::kInvalidParameterValue, "key value must be scalar, not array, composite, or json");
    json.key(key_text(row.value(i)->value(0))).raw(json_at(row, i + 1));
  }
  add_json(row, json.end_object().take());
}

// Builds an object from an array of keys and an array of values of the same length.
void json_object_of_arrays(const ArrayRow& row) {
  const ColumnPtr names = row.elements(0);
  const ColumnPtr values = row.elements(1);
  if (names->rows != values->rows) return row.fail(SqlState::kArraySubscriptError, "mismatched array dimensions");
  codec::JsonWriter json;
  json.begin_object();
  for (uint32_t i = 0; i < names->rows; ++i) {
    if (names->is_null(i)) return row.fail(SqlState::kInvalidParameterValue, "field name must not be null");
    json.key(key_text(names->value(i))).raw(json_with_zone(values->value(i)));
  }
  add_json(row, json.end_object().take());
}

constexpr ArrayFunction kJsonBuilders[] = {
    {"to_jsonb", 1, 1, json_of_any, json_value},
    {"to_json", 1, 1, json_of_any, json_value},
    {"array_to_json", 1, 1, json_of_any, json_value},
    {"jsonb_build_array", 0, kPartsMax, json_of_any, json_list, false},
    {"json_build_array", 0, kPartsMax, json_of_any, json_list, false},
    {"jsonb_build_object", 0, kPartsMax, json_of_any, json_object, false},
    {"json_build_object", 0, kPartsMax, json_of_any, json_object, false},
    {"json_object_of_arrays", 2, 2, json_of_any, json_object_of_arrays},
};

}  // namespace

std::span<const ArrayFunction> json_builders() { return kJsonBuilders; }

}  // namespace weir::columnar
