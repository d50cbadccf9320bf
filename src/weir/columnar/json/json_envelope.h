// Removes what serializers put around a JSON key or value. Pure.
#pragma once

#include <span>
#include <string_view>

#include "weir/columnar/batch.h"

namespace weir::columnar {

// Whether `name` is "schema" or "payload", in any case.
bool is_envelope_field(std::string_view name);

// Whether `record` starts like the output of a schema registry's serializer: with a zero byte and a four-byte schema ID.
inline bool has_registry_prefix(std::string_view record) { return record.size() > 5 && record.front() == '\0'; }

// Returns the part of `record` without the registry's prefix, if an object follows it, and without Kafka Connect's envelope,
// {"schema":...,"payload":...}. The envelope is kept if one of `columns` reads a field of it. The result is not validated.
std::string_view unwrap_json(std::string_view record, std::span<const Field> columns);

}  // namespace weir::columnar
