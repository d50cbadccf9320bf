// The stored form of ObjectEntry::history, is_continued and frozen.
//
// Format: docs/formats/sql-objects.md.
//
// Errors: kMalformedFile.
#pragma once

#include "weir/codec/json_writer.h"
#include "weir/engine/catalog/objects_file.h"

namespace weir::engine {

// They are fields of the enclosing object.
void write_version_fields(const ObjectEntry& entry, codec::JsonWriter& json);
Result<void> parse_version_fields(const codec::JsonValue& object, ObjectEntry& entry);

}  // namespace weir::engine
