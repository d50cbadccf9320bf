// A parsed schema of a schema registry (Avro, Protobuf or JSON Schema), and the prefix that names it in a record.
//
// Owner: the caller. Pure. A Schema is immutable and may be read from several threads.
//
// Input: schemas and payloads are untrusted. Their limits are in limits.h.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/error.h"

namespace weir::schema {

enum class SchemaType : uint8_t { kAvro, kProtobuf, kJson };

// "AVRO", "PROTOBUF" or "JSON", and the reverse. The case must match.
std::string_view name_of_type(SchemaType type);
std::optional<SchemaType> type_named(std::string_view name);

// A schema that another one refers to.
struct Reference {
  std::string name;  // Avro: the full name of the type. Protobuf: the path in `import`. JSON Schema: the URL in `$ref`.
  std::string text;  // its `Schema::text()`
};

struct AvroSchema;  // avro/avro_schema.h
struct JsonSchema;  // json/json_schema.h
struct ProtoFile;   // protobuf/proto_file.h

class Schema {
 public:
  // For parse_schema(). The texts are moved out of the model.
  explicit Schema(AvroSchema model);
  explicit Schema(ProtoFile model);
  explicit Schema(JsonSchema model);
  ~Schema();

  SchemaType type() const { return type_; }
  // The text to store, to return to clients and to compare for identity. It does not depend on white space, and parsing
  // it gives the same text again. For Protobuf it is .proto text, also when a serialized descriptor was parsed.
  const std::string& text() const { return text_; }
  // The same for `normalize=true`: it also does not depend on the order of attributes, or on how names are qualified.
  const std::string& normalized_text() const { return normalized_text_; }
  // The text for `format=serialized`. Protobuf: the FileDescriptorProto in base64. Otherwise `text()`.
  std::string serialized_text() const;
  // The model of the schema. Each is null for the other types.
  const AvroSchema* avro() const { return avro_.get(); }
  const ProtoFile* proto() const { return proto_.get(); }
  const JsonSchema* json() const { return json_.get(); }

  // The reasons why a consumer with this schema cannot read what was written with `writer`; empty if it can.
  // BACKWARD is `next.incompatibilities(previous)`, FORWARD is `previous.incompatibilities(next)`.
  std::vector<std::string> incompatibilities(const Schema& writer) const;

  // A payload that was written with this schema, as compact JSON. `payload` is `Prefix::payload`.
  // Errors: kInvalidArgument, with what is wrong.
  Result<std::string> to_json(std::string_view payload) const;

 private:
  SchemaType type_;
  std::string text_;
  std::string normalized_text_;
  std::unique_ptr<const AvroSchema> avro_;
  std::unique_ptr<const ProtoFile> proto_;
  std::unique_ptr<const JsonSchema> json_;
};

// `references` holds the direct and the indirect references, each name once, in any order. Protobuf `text` is .proto text
// or a FileDescriptorProto in base64. Errors: kInvalidArgument, with what is wrong.
Result<std::shared_ptr<const Schema>> parse_schema(SchemaType type, std::string_view text,
                                                   std::span<const Reference> references = {});

// The start of a key or value that a registry's serializer wrote: a zero byte and the schema ID, big-endian.
struct Prefix {
  int32_t id = 0;
  std::string_view payload;  // the rest; for Protobuf it begins with the message indexes
};

// Null if `data` has no such prefix or the ID is not positive.
std::optional<Prefix> read_prefix(std::string_view data);

// Removes the Protobuf message indexes from the start of `payload` and returns them: the position of the message type in
// its file, then in each enclosing message. Never empty. Errors: kInvalidArgument.
Result<std::vector<int32_t>> take_message_indexes(std::string_view& payload);

}  // namespace weir::schema
