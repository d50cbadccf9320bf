#include "weir/console/topic/record_fields.h"

#include <algorithm>

#include "weir/base/text.h"
#include "weir/base/utf8.h"
#include "weir/codec/json_writer.h"
#include "weir/columnar/functions/characters.h"
#include "weir/columnar/json/json_envelope.h"
#include "weir/columnar/json/json_parts.h"
#include "weir/columnar/json/json_text.h"
#include "weir/columnar/time/time_text.h"
#include "weir/console/topic/declared_number.h"
#include "weir/http/text.h"
#include "weir/registry/encode/json_scalars.h"

namespace weir::console {
namespace {

std::string json_characters(std::string_view json) {
  std::string text;
  columnar::append_json_characters(text, json);
  return text;
}

std::string_view without_byte_order_mark(std::string_view text) { return text.substr(text.starts_with("\xEF\xBB\xBF") ? 3 : 0); }

FieldValue string_field_of(std::string text) {
  const bool is_time = text.size() > 15 && text[4] == '-' && text[13] == ':' && columnar::parse_timestamptz(text);
  return {is_time ? FieldValue::Kind::kTimeString : FieldValue::Kind::kString, std::move(text)};
}

FieldValue field_value_of(std::string_view json) {
  using enum FieldValue::Kind;
  std::string text = json_characters(json);
  switch (json.front()) {
    case 'n': return {};
    case 't':
    case 'f': return {kBoolean, std::move(text)};
    case '{': return {kObject, std::move(text)};
    case '[': return {kArray, std::move(text)};
    case '"': break;
    default:
      if (registry::number_of_text<int64_t>(json)) return {kInteger, std::move(text)};
      return {columnar::parse_numeric(json) ? kNumber : kFloat, std::move(text)};
  }
  return string_field_of(std::move(text));
}

// A name with the same case is preferred.
std::optional<std::string_view> member_in_any_case(std::string_view json, std::string_view name) {
  if (!json.starts_with('{')) return std::nullopt;
  std::string quoted;
  columnar::append_json_string(quoted, name);
  std::optional<std::string_view> found;
  for (columnar::JsonItems items(json); items.next();) {
    if (items.name() == quoted) return items.value();
    if (!found && equals_ignore_case(items.name(), quoted)) found = items.value();
  }
  return found;
}

std::optional<FieldValue> field_at_path(std::string_view json, std::span<const std::string> path) {
  for (const std::string& name : path) {
    const std::optional<std::string_view> member = member_in_any_case(json, name);
    if (!member) return std::nullopt;
    json = *member;
  }
  return field_value_of(json);
}

bool contains_in_any_case(std::string_view text, std::string_view folded) {
  const auto has_it = [&](std::string_view form) { return fold_case(form).contains(folded); };
  if (has_it(text)) return true;
  std::string unescaped;
  return text.contains('\\') && columnar::append_unescaped(unescaped, text) && has_it(unescaped);
}

}  // namespace

// Some letters, such as sigma, have two lowercase forms, and others have two uppercase forms.
std::string fold_case(std::string_view text) {
  std::string upper;
  std::string folded;
  columnar::append_upper(text, upper);
  columnar::append_lower(upper, folded);
  return folded;
}

FieldValue RecordFields::Decoded::typed(FieldValue field, std::span<const std::string> path) const {
  using enum FieldValue::Kind;
  if (schema == nullptr || (field.kind != kString && field.kind != kInteger)) return field;
  const DeclaredNumber declared = declared_number(*schema, payload, path);
  if (declared == DeclaredNumber::kInteger) field.kind = kInteger;
  if (declared == DeclaredNumber::kNumeric) field.kind = columnar::parse_numeric(field.text) ? kNumber : kFloat;
  return field;
}

const FieldValue& RecordFields::decoded(std::optional<ByteView> data, Decoded& into) {
  std::optional<FieldValue>& cache = into.value;
  if (cache) return *cache;
  if (!data) return cache.emplace();
  const std::optional<registry::DecodedData> result = visited_.decode(data);
  std::string_view text = as_text(*data);
  if (result && result->json) {
    into.schema = result->schema;
    into.payload = schema::read_prefix(text)->payload;
    cache = {FieldValue::Kind::kString, result->json->starts_with('"') ? json_characters(*result->json) : *result->json};
    return *cache;
  }
  if (result) text = columnar::unwrap_json(text, {});  // JSON is readable without its schema
  if (result && text.size() == data->size()) error_ = result->json.error().message();
  cache = {FieldValue::Kind::kString, std::string(text)};
  return *cache;
}

const std::string& RecordFields::value_object() {
  if (object_) return *object_;
  const std::string_view text = trim(without_byte_order_mark(decoded(visited_.record.value, value_).text), " \t\r\n");
  if (!text.starts_with('{')) return object_.emplace();
  object_ = is_utf8(text) ? columnar::jsonb_text(text) : columnar::jsonb_text(http::sanitize_utf8(text));
  if (object_) return *object_;
  error_ = "the value is not valid JSON, or is nested too deeply";
  return object_.emplace();
}

std::optional<FieldValue> RecordFields::metadata(std::string_view name) {
  using enum FieldValue::Kind;
  const record::Record& record = visited_.record;
  if (name == "_key") return decoded(record.key, key_);
  if (name == "_value") return decoded(record.value, value_);
  if (name == "_partition") return FieldValue{kInteger, std::to_string(partition_.value())};
  if (name == "_offset") return FieldValue{kInteger, std::to_string(record.offset.value())};
  if (name == "_transaction")
    return visited_.transaction.empty() ? FieldValue() : FieldValue{kString, std::string(visited_.transaction)};
  if (name == "_timestamp") {
    if (record.timestamp < 0) return FieldValue();
    return FieldValue{kTimestamp, record.timestamp > kSearchedTimeMax ? "infinity" : columnar::iso_text(record.timestamp * 1000)};
  }
  if (name != "_headers") return std::nullopt;
  codec::JsonWriter json;
  json.begin_object();
  for (const record::Header& header : record.headers.list()) {
    json.field(http::sanitize_utf8(header.key),
               header.value ? std::optional(http::sanitize_utf8(as_text(*header.value))) : std::nullopt);
  }
  return FieldValue{kObject, json.end_object().take()};
}

std::optional<FieldValue> RecordFields::find(std::span<const std::string> path) {
  if (std::optional<FieldValue> column = metadata(path.front())) {
    const std::span<const std::string> rest = path.subspan(1);
    if (!rest.empty()) column = field_at_path(columnar::jsonb_text(without_byte_order_mark(column->text)).value_or(""), rest);
    if (!column || (path.front() != "_key" && path.front() != "_value") || column->text == "null") return column;
    return (path.front() == "_key" ? key_ : value_).typed(std::move(*column), rest);
  }
  const std::string& object = value_object();
  if (std::optional<FieldValue> field = field_at_path(object, path)) return value_.typed(std::move(*field), path);
  if (!member_in_any_case(object, "schema")) return std::nullopt;
  return field_at_path(member_in_any_case(object, "payload").value_or(""), path);  // Kafka Connect's envelope
}

std::vector<FieldValue> RecordFields::headers(std::string_view name) const {
  std::vector<FieldValue> exact;
  std::vector<FieldValue> others;
  for (const record::Header& header : visited_.record.headers.list()) {
    if (!equals_ignore_case(header.key, name)) continue;
    FieldValue& value = (header.key == name ? exact : others).emplace_back();
    if (header.value) value = string_field_of(http::sanitize_utf8(as_text(*header.value)));
  }
  return exact.empty() ? others : exact;
}

std::vector<std::string> RecordFields::names() {
  std::vector<std::string> names;
  if (value_object().empty()) return names;
  for (columnar::JsonItems items(value_object()); items.next();) names.push_back(json_characters(items.name()));
  return names;
}

bool RecordFields::contains(std::string_view folded) {
  const record::Record& record = visited_.record;
  return contains_in_any_case(decoded(record.value, value_).text, folded) ||
         contains_in_any_case(decoded(record.key, key_).text, folded) ||
         std::ranges::any_of(record.headers.list(), [&](const record::Header& header) {
           return contains_in_any_case(header.key, folded) ||
                  contains_in_any_case(as_text(header.value.value_or(ByteView())), folded);
         });
}

}  // namespace weir::console
