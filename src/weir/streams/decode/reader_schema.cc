#include "weir/streams/decode/reader_schema.h"

#include <map>
#include <utility>

#include "weir/codec/json_members.h"
#include "weir/codec/json_writer.h"

namespace weir::streams {
namespace {

void write_reader_member(const ReaderMember& field, codec::JsonWriter& json) {
  json.begin_object().field("name", field.name);
  if (!field.aliases.empty()) json.key("aliases").array(field.aliases);
  if (field.is_extra) json.field("extra", true);
  if (field.kind != 0) json.field("kind", field.kind);
  if (!field.default_json.empty()) json.field("default", field.default_json);
  if (!field.column_default.empty())
    json.field("column", field.column_default).field("encoding", std::to_underlying(field.default_encoding.kind));
  if (field.default_encoding.scale != 0) json.field("scale", field.default_encoding.scale);
  if (field.number != 0) json.field("number", field.number);
  if (field.is_repeated) json.field("repeated", true);
  if (field.has_presence) json.field("presence", true);
  if (field.target != kUnmatched) json.field("target", field.target);
  json.end_object();
}

// An object whose members may be absent.
class StoredReaderObject {
 public:
  explicit StoredReaderObject(const codec::JsonValue& object) : object_(object) {}

  const codec::JsonValue& operator[](std::string_view name) const { return codec::member_or_null(object_, name); }
  template <typename Number>
  Number number(std::string_view name, int64_t otherwise = 0) const {
    return static_cast<Number>((*this)[name].whole.value_or(otherwise));
  }
  std::vector<std::string> aliases() const {
    std::vector<std::string> names;
    for (const codec::JsonValue& name : (*this)["aliases"].items) names.push_back(name.text);
    return names;
  }

 private:
  const codec::JsonValue& object_;
};

ReaderMember parse_reader_member(const StoredReaderObject& field) {
  return {.name = field["name"].text,
          .aliases = field.aliases(),
          .is_extra = field["extra"].flag,
          .kind = field.number<uint8_t>("kind"),
          .default_json = field["default"].text,
          .column_default = field["column"].text,
          .default_encoding = {field.number<FieldEncoding::Kind>("encoding"), field.number<int32_t>("scale")},
          .number = field.number<int32_t>("number"),
          .is_repeated = field["repeated"].flag,
          .has_presence = field["presence"].flag,
          .target = field.number<size_t>("target", -1)};
}

}  // namespace

std::string reader_schema_text(const ReaderSchema& reader) {
  codec::JsonWriter json;
  json.begin_object().key("ids").array(reader.ids).key("types").begin_array();
  for (const ReaderType& type : reader.types) {
    json.begin_object().field("kind", std::to_underlying(type.kind)).field("name", type.name);
    if (!type.aliases.empty()) json.key("aliases").array(type.aliases);
    json.key("fields").begin_array();
    for (const ReaderMember& field : type.fields) write_reader_member(field, json);
    json.end_array().end_object();
  }
  return json.end_array().end_object().take();
}

Result<ReaderSchema> parse_reader_schema(std::string_view text) {
  const Error malformed(ErrorCode::kMalformedFile, "the stored fields of the source are invalid");
  const Result<codec::JsonValue> json = codec::parse_json(text);
  if (!json) return fail(malformed);
  const StoredReaderObject stored(*json);
  ReaderSchema reader;
  for (const codec::JsonValue& id : stored["ids"].items) reader.ids.insert(static_cast<int32_t>(id.whole.value_or(0)));
  for (const codec::JsonValue& item : stored["types"].items) {
    const StoredReaderObject type(item);
    reader.types.push_back({type.number<ReaderType::Kind>("kind"), type["name"].text, type.aliases()});
    for (const codec::JsonValue& field : type["fields"].items) {
      const size_t target = reader.types.back().fields.emplace_back(parse_reader_member(StoredReaderObject(field))).target;
      if (target != kUnmatched && target >= stored["types"].items.size()) return fail(malformed);
    }
  }
  return reader;
}

// The columns come after the nested records, which take precedence if the record contains itself.
ReaderSchema stored_reader_schema(const RecordFormat& format, bool is_key) {
  if (const auto& stored = is_key ? format.key_reader : format.value_reader) return *stored;
  ReaderSchema reader;
  if (is_key || !format.value.uses_registry() || format.type_names.empty()) return reader;
  ReaderType columns{ReaderType::Kind::kRecord, format.type_names.front(), format.type_names};
  std::map<std::string_view, size_t> records;
  for (const ReaderField& field : format.reader_fields) {
    if (field.is_key) continue;
    if (!field.record.empty() && records.emplace(field.record, reader.types.size()).second)
      reader.types.push_back({ReaderType::Kind::kRecord, field.record});
    ReaderType& type = field.record.empty() ? columns : reader.types[records.at(field.record)];
    type.fields.push_back({.name = field.column,
                           .aliases = field.aliases,
                           .default_json = field.default_json,
                           .column_default = field.default_json,
                           .default_encoding = {FieldEncoding::Kind::kText}});
  }
  reader.types.push_back(std::move(columns));
  return reader;
}

}  // namespace weir::streams
