// The model of a .proto file, and the operations on it. Pure. It does not depend on libprotobuf, which only builds it.
//
// Invariants: fields refer to types by their index in `ProtoFile::messages` or `ProtoFile::enums`.
//
// Errors: kInvalidArgument, with what is wrong.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/error.h"
#include "weir/schema/schema.h"

namespace weir::schema {

// The numbers are those of descriptor.proto.
enum class ProtoType : uint8_t {
  kDouble = 1,
  kFloat,
  kInt64,
  kUint64,
  kInt32,
  kFixed64,
  kFixed32,
  kBool,
  kString,
  kGroup,
  kMessage,
  kBytes,
  kUint32,
  kEnum,
  kSfixed32,
  kSfixed64,
  kSint32,
  kSint64
};

// The lowest three bits of a tag.
enum class WireType : uint8_t { kVarint, kFixed64, kDelimited, kGroup, kGroupEnd, kFixed32 };

constexpr WireType wire_type_of(ProtoType type) {
  switch (type) {
    case ProtoType::kDouble:
    case ProtoType::kFixed64:
    case ProtoType::kSfixed64: return WireType::kFixed64;
    case ProtoType::kFloat:
    case ProtoType::kFixed32:
    case ProtoType::kSfixed32: return WireType::kFixed32;
    case ProtoType::kString:
    case ProtoType::kBytes:
    case ProtoType::kMessage: return WireType::kDelimited;
    case ProtoType::kGroup: return WireType::kGroup;
    default: return WireType::kVarint;
  }
}

// Types with the same result have the same encoding, and may replace each other.
ProtoType proto_type_group(ProtoType type);

struct ProtoField {
  std::string name;
  int32_t number = 0;
  ProtoType type = ProtoType::kInt32;
  std::string type_name;  // "int32", or the full name of the message or enum
  uint32_t target = 0;    // the index of the message or enum
  std::string oneof;      // empty outside a oneof
  int32_t oneof_index = -1;
  bool is_repeated = false;
  bool is_required = false;
  bool has_presence = false;      // unset differs from the default value
  std::string default_json = {};  // the option `default` of proto2; for an enum, its number
  // Set by a reader in its copy of the writer's schema: a type of the same group, whose JSON is written if it can hold the value.
  std::optional<ProtoType> read_as = {};

  bool is_message() const { return type == ProtoType::kMessage || type == ProtoType::kGroup; }
};

struct ProtoMessage {
  std::string name;                        // the full name
  std::vector<ProtoField> fields;          // ordered by number
  std::vector<uint32_t> nested;            // in the order of their declarations
  std::vector<uint32_t> without_presence;  // the indexes of the fields that JSON has even if they are unset
  bool is_map_entry = false;               // its two fields are the key and the value
  bool is_imported = false;
  bool is_built_in = false;  // from a file that Weir provides, so its fields are known

  void index_fields() {
    without_presence.clear();
    for (size_t i = 0; i < fields.size(); ++i) {
      if (!fields[i].has_presence) without_presence.push_back(static_cast<uint32_t>(i));
    }
  }
  const ProtoField* field(int32_t number) const {
    const auto found = std::ranges::lower_bound(fields, number, {}, &ProtoField::number);
    return found != fields.end() && found->number == number ? &*found : nullptr;
  }
};

struct ProtoFile {
  std::string package;
  std::vector<ProtoMessage> messages;  // including the imported messages that are used
  std::vector<uint32_t> top_level;
  std::vector<std::map<int32_t, std::string>> enums;
  std::string text;  // see Schema::text()
  std::string normalized_text;
  std::string descriptor;     // the serialized FileDescriptorProto
  size_t expanded_bytes = 0;  // see expanded_size.h
  // Whether message indexes count the entry types of maps: unless the parsed text has map<K, V> before a nested message.
  bool counts_map_entries = true;
  // Other forms for the registry (docs/internals/schema.md). Each is empty if it does not apply.
  std::string text_with_maps_last;         // the normalized form of .proto text, with entry types after other messages
  std::string text_without_newer_options;  // of a descriptor, as version 0.3.0 stored it
};

// `text` is .proto text or a FileDescriptorProto in base64.
Result<ProtoFile> parse_proto(std::string_view text, std::span<const Reference> references = {});

// The text of a file that can be imported without a reference, other than google/protobuf/*. Empty if there is none.
std::string built_in_proto(std::string_view path);

// The reasons why `reader` cannot read all messages of `writer`.
std::vector<std::string> proto_incompatibilities(const ProtoFile& reader, const ProtoFile& writer);

// Removes the message indexes from the start of `payload`, and returns the index of their message in `file.messages`.
Result<uint32_t> take_message_type(const ProtoFile& file, std::string_view& payload);

// The message that the indexes at the start of `payload` name if map entries are counted the other way, if that is another one.
std::optional<uint32_t> other_message_type(const ProtoFile& file, std::string_view payload);

// One message of the type `file.messages[message]` as JSON (docs/decoding.md).
Result<std::string> proto_to_json(const ProtoFile& file, uint32_t message, std::string_view payload);

struct EncodedProtoField {
  int32_t number = 0;
  uint8_t wire_type = 0;
  std::string_view value;  // everything after the tag
};
// Removes one field from the start of a message.
Result<EncodedProtoField> take_proto_field(std::string_view& payload);

}  // namespace weir::schema
