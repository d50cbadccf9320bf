#include "weir/registry/encode/encode.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/codec/append_varint.h"
#include "weir/codec/nested_json.h"
#include "weir/schema/limits.h"
#include "weir/schema/protobuf/proto_file.h"
#include "weir/schema/value_text.h"

namespace weir::registry {
namespace {

void add_message_types(const schema::ProtoFile& file, std::span<const uint32_t> siblings, std::vector<int64_t> path,
                       std::vector<MessageType>& types) {
  path.push_back(0);
  for (const uint32_t index : siblings) {
    const schema::ProtoMessage& message = file.messages[index];
    if (!message.is_map_entry) {
      std::string indexes;
      if (!types.empty()) codec::append_signed_varint(indexes, std::ssize(path));  // the first message is a single zero
      for (const int64_t position : path) codec::append_signed_varint(indexes, position);
      types.push_back({message.name, index, std::move(indexes)});
      add_message_types(file, message.nested, path, types);
    }
    if (!message.is_map_entry || file.counts_map_entries) ++path.back();
  }
}

}  // namespace

std::vector<MessageType> message_types(const schema::Schema& schema) {
  std::vector<MessageType> types;
  if (schema.proto() != nullptr) add_message_types(*schema.proto(), schema.proto()->top_level, {}, types);
  return types;
}

Result<std::string> encode_json(const schema::Schema& schema, int32_t id, std::string_view json, std::string_view message) {
  WEIR_TRY(const codec::JsonValue value, codec::parse_nested_json(json, schema::kDepthMax));
  std::string prefix(1, '\0');
  for (int shift = 24; shift >= 0; shift -= 8) prefix += static_cast<char>(id >> shift);
  if (schema.proto() != nullptr || !message.empty()) {
    const std::vector<MessageType> types = message_types(schema);
    const auto type = message.empty() ? types.begin() : std::ranges::find(types, message, &MessageType::name);
    if (type == types.end()) return schema::invalid(fmt::format("schema {} has no message \"{}\"", id, message));
    WEIR_TRY(const std::string payload, proto_from_json(*schema.proto(), type->index, value));
    return prefix + type->indexes + payload;
  }
  if (schema.avro() != nullptr) {
    WEIR_TRY(const std::string payload, avro_from_json(*schema.avro(), value));
    return prefix + payload;
  }
  WEIR_CHECK(validate_json(*schema.json(), value));
  return prefix + codec::json_text_of(value);
}

}  // namespace weir::registry
