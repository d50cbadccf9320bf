#include "weir/connect/source_connector.h"

#include <fmt/core.h>

#include "weir/base/topic_name.h"

namespace weir::connect {

std::string topic_name_of(std::string_view name) {
  std::string topic;
  for (const char c : name) topic += is_topic_name_char(c) ? std::string(1, c) : fmt::format("-{:02x}", static_cast<uint8_t>(c));
  return topic;
}

void SourceBatch::add(size_t table, std::optional<std::string_view> key, std::optional<std::string_view> value,
                      TimestampMs timestamp) {
  records.push_back({.table = static_cast<uint32_t>(table),
                     .key_size = key ? static_cast<uint32_t>(key->size()) : kNull,
                     .value_size = value ? static_cast<uint32_t>(value->size()) : kNull,
                     .timestamp = timestamp});
  if (key) bytes += *key;
  if (value) bytes += *value;
}

}  // namespace weir::connect
