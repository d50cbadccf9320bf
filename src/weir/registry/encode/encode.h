// Encodes JSON with a schema: the inverse of Schema::to_json() (docs/decoding.md). Pure.
//
// Errors: kInvalidArgument, with the path of the value that does not match. Only floating-point numbers are rounded.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "weir/codec/json.h"
#include "weir/schema/schema.h"

namespace weir::registry {

struct MessageType {
  std::string_view name;
  uint32_t index = 0;   // in ProtoFile::messages
  std::string indexes;  // as they precede a payload
};

// The messages that a Protobuf schema declares. Empty for other schemas.
std::vector<MessageType> message_types(const schema::Schema& schema);

// A key or value with the prefix for `id`. `message` is the full name of a Protobuf message; the default is the first one.
Result<std::string> encode_json(const schema::Schema& schema, int32_t id, std::string_view json, std::string_view message);

// The steps of encode_json() for each type of schema.
Result<std::string> avro_from_json(const schema::AvroSchema& schema, const codec::JsonValue& json);
Result<std::string> proto_from_json(const schema::ProtoFile& file, uint32_t message, const codec::JsonValue& json);
Result<void> validate_json(const schema::JsonSchema& schema, const codec::JsonValue& json);

}  // namespace weir::registry
