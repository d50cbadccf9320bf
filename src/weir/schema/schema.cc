#include "weir/schema/schema.h"

#include <utility>

#include <fmt/core.h>

#include "weir/base/bytes.h"
#include "weir/base/reader.h"
#include "weir/base/text.h"
#include "weir/base/utf8.h"
#include "weir/codec/nested_json.h"
#include "weir/schema/avro/avro_schema.h"
#include "weir/schema/json/json_schema.h"
#include "weir/schema/limits.h"
#include "weir/schema/protobuf/proto_file.h"
#include "weir/schema/value_text.h"

namespace weir::schema {
namespace {

constexpr std::string_view kSchemaTypeNames[] = {"AVRO", "PROTOBUF", "JSON"};

class ParsedAvro final : public Schema {
 public:
  explicit ParsedAvro(AvroSchema model)
      : Schema(SchemaType::kAvro, std::move(model.text), std::move(model.normalized_text)), model_(std::move(model)) {}

  const AvroSchema* avro() const override { return &model_; }

  Result<std::string> to_json(std::string_view payload) const override {
    // The registry's serializers write a value of the schema "bytes" without its length.
    const AvroType& root = model_.types[model_.root];
    if (root.kind == AvroKind::kBytes && root.logical == AvroLogical::kNone)
      return codec::json_string(base64_encode(as_bytes(payload)));
    return avro_to_json(model_, payload);
  }

 private:
  std::vector<std::string> compare_with_writer(const Schema& writer) const override {
    return avro_incompatibilities(model_, static_cast<const ParsedAvro&>(writer).model_);
  }

  AvroSchema model_;
};

class ParsedProtobuf final : public Schema {
 public:
  explicit ParsedProtobuf(ProtoFile model)
      : Schema(SchemaType::kProtobuf, std::move(model.text), std::move(model.normalized_text)), model_(std::move(model)) {}

  std::string serialized_text() const override { return base64_encode(as_bytes(model_.descriptor)); }
  const ProtoFile* proto() const override { return &model_; }

  Result<std::string> to_json(std::string_view payload) const override {
    WEIR_TRY(const uint32_t message, take_message_type(model_, payload));
    return proto_to_json(model_, message, payload);
  }

 private:
  std::vector<std::string> compare_with_writer(const Schema& writer) const override {
    return proto_incompatibilities(model_, static_cast<const ParsedProtobuf&>(writer).model_);
  }

  ProtoFile model_;
};

class ParsedJsonSchema final : public Schema {
 public:
  explicit ParsedJsonSchema(JsonSchema model)
      : Schema(SchemaType::kJson, codec::json_text_of(*model.documents[0]), sorted_json(*model.documents[0])),
        model_(std::move(model)) {}

  const JsonSchema* json() const override { return &model_; }

  // The payload is not validated against the schema.
  Result<std::string> to_json(std::string_view payload) const override {
    WEIR_TRY(const codec::JsonValue value, codec::parse_nested_json(payload, kDepthMax));
    return codec::json_text_of(value);
  }

 private:
  std::vector<std::string> compare_with_writer(const Schema& writer) const override {
    return json_incompatibilities(model_, static_cast<const ParsedJsonSchema&>(writer).model_);
  }

  JsonSchema model_;
};

Result<void> check_schema_sizes(std::string_view text, std::span<const Reference> references) {
  if (trim(text).empty()) return invalid("the schema is empty");
  if (text.size() > kSchemaBytesMax) return schema_too_large();
  if (!is_utf8(text)) return invalid("the schema is not valid UTF-8");
  size_t bytes = 0;
  for (const Reference& reference : references) bytes += reference.text.size();
  if (references.size() <= kReferencesMax && bytes <= kReferenceBytesMax) return {};
  return references_too_large();
}

}  // namespace

std::string_view name_of_type(SchemaType type) { return kSchemaTypeNames[static_cast<size_t>(type)]; }

std::optional<SchemaType> type_named(std::string_view name) {
  for (const SchemaType type : {SchemaType::kAvro, SchemaType::kProtobuf, SchemaType::kJson}) {
    if (name_of_type(type) == name) return type;
  }
  return std::nullopt;
}

Schema::Schema(SchemaType type, std::string text, std::string normalized_text)
    : type_(type), text_(std::move(text)), normalized_text_(std::move(normalized_text)) {}

std::vector<std::string> Schema::incompatibilities(const Schema& writer) const {
  if (type_ == writer.type_) return compare_with_writer(writer);
  return {fmt::format("the reader's schema type is {}, but the writer's is {}", name_of_type(type_), name_of_type(writer.type_))};
}

Result<std::shared_ptr<const Schema>> parse_schema(SchemaType type, std::string_view text,
                                                   std::span<const Reference> references) {
  WEIR_CHECK(check_schema_sizes(text, references));
  std::shared_ptr<const Schema> schema;
  if (type == SchemaType::kAvro) {
    WEIR_TRY(AvroSchema model, parse_avro(text, references));
    schema = std::make_shared<ParsedAvro>(std::move(model));
  } else if (type == SchemaType::kProtobuf) {
    WEIR_TRY(ProtoFile model, parse_proto(text, references));
    schema = std::make_shared<ParsedProtobuf>(std::move(model));
  } else {
    WEIR_TRY(JsonSchema model, parse_json_schema(text, references));
    schema = std::make_shared<ParsedJsonSchema>(std::move(model));
  }
  // The stored text can be longer than the given one, and must be accepted again.
  WEIR_CHECK(check_schema_sizes(schema->text(), {}));
  WEIR_CHECK(check_schema_sizes(schema->normalized_text(), {}));
  return schema;
}

std::optional<Prefix> read_prefix(std::string_view data) {
  Reader reader(as_bytes(data));
  const int8_t magic = reader.i8();
  const int32_t id = reader.i32();
  if (magic != 0 || id <= 0) return std::nullopt;
  return Prefix{id, as_text(reader.rest())};
}

Result<std::vector<int32_t>> take_message_indexes(std::string_view& payload) {
  Reader reader(as_bytes(payload));
  const int32_t count = reader.varint();
  if (count < 0 || static_cast<size_t>(count) > kDepthMax) reader.fail();
  std::vector<int32_t> indexes;
  for (int32_t i = 0; i < count && !reader.failed(); ++i) {
    indexes.push_back(reader.varint());
    if (indexes.back() < 0) reader.fail();
  }
  if (reader.failed()) return invalid("the payload does not begin with valid message indexes");
  if (indexes.empty()) indexes.push_back(0);  // the short form for the first message
  payload = as_text(reader.rest());
  return indexes;
}

}  // namespace weir::schema
