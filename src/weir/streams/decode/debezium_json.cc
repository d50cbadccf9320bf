#include "weir/streams/decode/debezium_json.h"

#include <charconv>

#include "weir/base/text.h"
#include "weir/columnar/json/json_envelope.h"
#include "weir/schema/value_text.h"
#include "weir/streams/decode/change_event.h"
#include "weir/streams/decode/json_members.h"

namespace weir::streams {

std::string_view connect_attribute(const codec::JsonValue* object, std::string_view name) {
  const codec::JsonValue* const value = object == nullptr ? nullptr : object->field(name);
  return value == nullptr ? std::string_view() : value->text;
}

const codec::JsonValue* connect_fields(const codec::JsonValue& schema, std::string_view part) {
  const codec::JsonValue* const fields = schema.field("fields");
  if (fields == nullptr || part.empty()) return fields;
  for (const codec::JsonValue& field : fields->items) {
    if (connect_attribute(&field, "field") == part && field.field("fields") != nullptr) return field.field("fields");
  }
  return fields;
}

bool is_event_envelope(std::string_view event) {
  bool has_columns = false;  // a flattened row may have a column "op"
  for (JsonMembers members(event); members.next();) {
    const bool is_part = members.name() == "before" || members.name() == "after" || members.name() == "source";
    if (is_part && members.value().starts_with('{')) return !json_member(event, "op").empty();
    has_columns |= !is_part && members.name() != "op" && members.name() != "transaction" && !members.name().starts_with("ts_");
  }
  return !has_columns && !json_member(event, "op").empty();
}

FieldEncoding encoding_of_connect_type(const codec::JsonValue& type) {
  if (const codec::JsonValue* const items = type.field("items")) return encoding_of_connect_type(*items);
  return encoding_of_connect_name(connect_attribute(&type, "name"), connect_attribute(type.field("parameters"), "scale"));
}

FieldEncoding encoding_of_connect_name(std::string_view name, std::string_view scale) {
  FieldEncoding encoding = connect_encoding(name);
  if (encoding.kind != FieldEncoding::Kind::kDecimal) return encoding;
  const bool has_scale = std::from_chars(scale.data(), scale.data() + scale.size(), encoding.scale).ec == std::errc();
  const bool is_valid =
      has_scale && encoding.scale >= -columnar::kNumericScaleMax && encoding.scale <= columnar::kNumericScaleMax;
  return is_valid ? encoding : FieldEncoding();
}

Result<void> DebeziumJson::read_schema(std::string_view text, std::string_view part) {
  WEIR_TRY(const codec::JsonValue schema, codec::parse_json(text));
  declared_.by_column.clear();
  schema_text_ = text;
  const codec::JsonValue* const fields = connect_fields(schema, part);
  if (fields == nullptr) return {};
  for (const size_t parent : {RowWriter::kNoColumn, row_.find(RowWriter::kNoColumn, kBeforeColumn)}) {
    for (const codec::JsonValue& field : fields->items)
      declared_.by_column[row_.find(parent, connect_attribute(&field, "field"))] = encoding_of_connect_type(field);
  }
  return {};
}

Result<std::string_view> DebeziumJson::unwrap(std::string_view data, std::string_view part) {
  constexpr size_t kPrefixBytes = 5;
  if (columnar::has_registry_prefix(data)) {
    if (data[kPrefixBytes] != '{') return schema::invalid("the record has a schema registry's prefix; use format = 'registry'");
    data.remove_prefix(kPrefixBytes);
  }
  encodings_ = &undeclared_;
  std::string_view schema, payload;
  JsonMembers members(data);
  while (members.next() && (members.name() == "schema" || members.name() == "payload"))
    (members.name() == "schema" ? schema : payload) = members.value();
  const bool is_wrapped = members.is_complete() && !payload.empty() && (schema == "null" || schema.starts_with('{'));
  if (!is_utf8_field(is_wrapped ? payload : data)) return schema::invalid("the record is not valid UTF-8");
  if (!is_wrapped) return trim(data);
  if (schema == "null") return payload;
  if (schema != schema_text_) WEIR_CHECK(read_schema(schema, part));
  encodings_ = &declared_;
  return payload;
}

Result<ChangeEventParts> DebeziumJson::split_event(std::string_view event, bool may_be_flattened) {
  ChangeEventParts parts;
  source_ = {};
  JsonMembers members(event);
  while (members.next()) {
    const std::string_view value = members.value() == "null" ? std::string_view() : members.value();
    if (members.name() == "op") parts.op = trim(value, "\"");
    if (members.name() == "before") parts.before = value;
    if (members.name() == "after") parts.after = value;
    if (members.name() == "source") source_ = value;
    if (members.name() == "transaction") parts.transaction = value;
    if (members.name() == "source" && value.contains(R"("connector":"weir")")) {
      encodings_ = &plain_;
      lacks_toast_ = value.substr(0, value.size() - 1).ends_with(kUnavailableToastField);
    }
  }
  if (!members.is_complete()) return schema::invalid("the record is not a JSON object");
  is_flattened_ = may_be_flattened && !is_event_envelope(event);
  if (!is_flattened_) return parts;
  const std::string_view op = trim(json_member(event, "__op"), "\"");
  const bool is_deleted = trim(json_member(event, "__deleted"), "\"") == "true" || op == "d";
  if (is_deleted) return ChangeEventParts{.op = "d", .before = event, .after = {}, .transaction = {}};
  return ChangeEventParts{.op = op.empty() ? "c" : op, .before = {}, .after = event, .transaction = {}};
}

}  // namespace weir::streams
