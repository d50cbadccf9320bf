#include "weir/schema/expanded_size.h"

#include <fmt/core.h>

#include "weir/schema/avro/avro_schema.h"
#include "weir/schema/json/json_schema.h"
#include "weir/schema/limits.h"
#include "weir/schema/protobuf/proto_file.h"
#include "weir/schema/value_text.h"

namespace weir::schema {
namespace {

constexpr size_t kJsonValueBytes = 128;  // about the size of a codec::JsonField

Result<void> check_expanded_bytes(size_t bytes, size_t bytes_max) {
  if (bytes <= bytes_max) return {};
  return invalid(
      fmt::format("the expanded size of the schema and its references exceeds the limit of {} MiB; use shorter names, "
                  "or fewer declarations, options or references",
                  bytes_max >> 20));
}

}  // namespace

Result<void> ExpandedSize::add(size_t bytes) {
  bytes_ += bytes;
  return check_expanded_bytes(bytes_, kExpandedBytesMax);
}

Result<void> ExpandedSize::add_json(std::string_view text) { return add(count_json_values(text) * kJsonValueBytes); }

size_t count_json_values(std::string_view text) {
  size_t count = 1;
  bool is_in_string = false;
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (c == '\\')
      ++i;
    else if (c == '"')
      is_in_string = !is_in_string;
    else if (!is_in_string && (c == ',' || c == '[' || c == '{'))
      ++count;
  }
  return count;
}

size_t expanded_bytes_of(const Schema& schema) {
  if (const AvroSchema* const avro = schema.avro()) return avro->expanded_bytes;
  if (const ProtoFile* const file = schema.proto()) return file->expanded_bytes;
  return schema.json()->expanded_bytes;
}

Result<void> check_new_expanded_size(const Schema& schema) {
  return check_expanded_bytes(expanded_bytes_of(schema), kNewExpandedBytesMax);
}

}  // namespace weir::schema
