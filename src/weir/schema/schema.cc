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

Schema::Schema(AvroSchema model)
    : type_(SchemaType::kAvro),
      text_(std::move(model.text)),
      normalized_text_(std::move(model.normalized_text)),
      avro_(std::make_unique<AvroSchema>(std::move(model))) {}

Schema::Schema(ProtoFile model)
    : type_(SchemaType::kProtobuf),
      text_(std::move(model.text)),
      normalized_text_(std::move(model.normalized_text)),
      proto_(std::make_unique<ProtoFile>(std::move(model))) {}

Schema::Schema(JsonSchema model)
    : type_(SchemaType::kJson),
      text_(codec::json_text_of(*model.documents[0])),
      normalized_text_(sorted_json(*model.documents[0])),
      json_(std::make_unique<JsonSchema>(std::move(model))) {}

Schema::~Schema() = default;

std::string Schema::serialized_text() const { return proto_ ? base64_encode(as_bytes(proto_->descriptor)) : text_; }

std::vector<std::string> Schema::incompatibilities(const Schema& writer) const {
  if (avro_ && writer.avro_) return avro_incompatibilities(*avro_, *writer.avro_);
  if (proto_ && writer.proto_) return proto_incompatibilities(*proto_, *writer.proto_);
  if (json_ && writer.json_) return json_incompatibilities(*json_, *writer.json_);
  return {fmt::format("the reader's schema type is {}, but the writer's is {}", name_of_type(type_), name_of_type(writer.type_))};
}

Result<std::string> Schema::to_json(std::string_view payload) const {
  if (avro_) {
    // The registry's serializers write a value of the schema "bytes" without its length.
    const AvroType& root = avro_->types[avro_->root];
    if (root.kind == AvroKind::kBytes && root.logical == AvroLogical::kNone)
      return codec::json_string(base64_encode(as_bytes(payload)));
    return avro_to_json(*avro_, payload);
  }
  if (proto_) {
    WEIR_TRY(const uint32_t message, take_message_type(*proto_, payload));
    return proto_to_json(*proto_, message, payload);
  }
  // The payload is not validated against a JSON Schema.
  WEIR_TRY(const codec::JsonValue value, codec::parse_nested_json(payload, kDepthMax));
  return codec::json_text_of(value);
}

Result<std::shared_ptr<const Schema>> parse_schema(SchemaType type, std::string_view text,
                                                   std::span<const Reference> references) {
  WEIR_CHECK(check_schema_sizes(text, references));
  std::shared_ptr<const Schema> schema;
  if (type == SchemaType::kAvro) {
    WEIR_TRY(AvroSchema model, parse_avro(text, references));
    schema = std::make_shared<Schema>(std::move(model));
  } else if (type == SchemaType::kProtobuf) {
    WEIR_TRY(ProtoFile model, parse_proto(text, references));
    schema = std::make_shared<Schema>(std::move(model));
  } else {
    WEIR_TRY(JsonSchema model, parse_json_schema(text, references));
    schema = std::make_shared<Schema>(std::move(model));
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
