#include "weir/streams/decode/writer_schemas.h"

#include <optional>
#include <set>

#include <fmt/core.h>

#include "weir/streams/decode/format_decoder.h"
#include "weir/streams/schema_registries.h"
#include "weir/streams/source/topic_consumer.h"

namespace weir::streams {
namespace {

std::set<int32_t> writer_schema_ids(const SourceDefinition& source, std::span<const RecordSlice> slices) {
  const bool in_values = source.format->value.uses_registry();
  const bool in_keys = may_have_key_prefix(source);
  std::set<int32_t> ids;
  const auto add = [&](const std::optional<ByteView>& data, int32_t& last) {
    const int32_t id = data ? schema_id_of(as_text(*data)) : 0;
    if (id > 0 && std::exchange(last, id) != id) ids.insert(id);
  };
  int32_t last_value = 0, last_key = 0;
  for (const RecordSlice& slice : slices) {
    for (const record::Record& record : slice.records) {
      if (in_values) add(record.value, last_value);
      if (in_keys) add(record.key, last_key);
    }
  }
  return ids;
}

}  // namespace

runtime::Task<Result<void>> WriterSchemas::fetch(SchemaRegistries* registries, const SourceDefinition* source,
                                                 std::span<const RecordSlice> slices, client::Patience patience) {
  std::erase_if(schemas_, [](const auto& entry) { return !entry.second; });
  const std::set<int32_t> ids = writer_schema_ids(*source, slices);
  for (const int32_t id : ids) {
    if (schemas_.contains(id)) continue;
    if (registries == nullptr) co_return fail(ErrorCode::kUnavailable, "no schema registry is available");
    const Result<RegisteredSchema> found = co_await registries->by_id(source->format->registry, id, patience);
    if (found)
      set(id, found->schema);
    else if (found.error().code() == ErrorCode::kNotFound || found.error().code() == ErrorCode::kInvalidArgument)
      set(id, fail(found.error()));
    else
      co_return fail(found.error().within(fmt::format("waiting for schema {}", id)));
  }
  co_return Result<void>();
}

WriterSchemas::Entry WriterSchemas::find(int32_t id) const {
  const auto found = schemas_.find(id);
  if (found == schemas_.end()) return fail(ErrorCode::kNotFound, fmt::format("schema {} does not exist", id));
  return found->second;
}

}  // namespace weir::streams
