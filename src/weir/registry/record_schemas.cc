#include "weir/registry/record_schemas.h"

#include <set>
#include <utility>

#include "weir/schema/expanded_size.h"
#include "weir/schema/limits.h"

namespace weir::registry {
namespace {

std::optional<schema::Prefix> prefix_of_data(const std::optional<ByteView>& data) {
  return data ? schema::read_prefix(as_text(*data)) : std::nullopt;
}

std::set<int32_t> schema_ids_of_records(std::span<const record::Record> records) {
  std::set<int32_t> ids;
  for (const record::Record& record : records) {
    if (const auto prefix = prefix_of_data(record.key)) ids.insert(prefix->id);
    if (const auto prefix = prefix_of_data(record.value)) ids.insert(prefix->id);
  }
  return ids;
}

}  // namespace

runtime::Task<RecordSchemas> RecordSchemas::find(SchemaReader* reader, std::span<const record::Record> records,
                                                 client::Patience patience) {
  RecordSchemas found;
  const std::set<int32_t> ids = schema_ids_of_records(records);
  size_t bytes = 0;
  for (const int32_t id : ids) {
    if (bytes > schema::kExpandedBytesMax) {
      found.schemas_.emplace(
          id, fail(ErrorCode::kInvalidArgument, "the schemas of this record's batch are too large to load together"));
      continue;
    }
    auto schema = co_await reader->by_id(id, patience);
    if (schema) bytes += schema::expanded_bytes_of(**schema);
    const bool is_read =
        schema || schema.error().code() == ErrorCode::kNotFound || schema.error().code() == ErrorCode::kInvalidArgument;
    if (!is_read) found.read_error_ = schema.error();
    found.schemas_.emplace(id, std::move(schema));
  }
  co_return found;
}

std::optional<DecodedData> RecordSchemas::decode(const std::optional<ByteView>& data) const {
  const std::optional<schema::Prefix> prefix = prefix_of_data(data);
  const auto found = prefix ? schemas_.find(prefix->id) : schemas_.end();
  if (found == schemas_.end()) return std::nullopt;
  if (found->second) return DecodedData{prefix->id, (*found->second)->to_json(prefix->payload), found->second->get()};
  const Error& error = found->second.error();
  return DecodedData{prefix->id, fail(error.code(), error.message().empty() ? error.describe() : error.message())};
}

}  // namespace weir::registry
