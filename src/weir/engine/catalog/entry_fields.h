// The optional fields of a stored object, for objects_file.cc. Each group of fields has one source file.
#pragma once

#include "weir/codec/json.h"
#include "weir/codec/json_writer.h"
#include "weir/engine/catalog/objects_file.h"
#include "weir/sql/resolution.h"

namespace weir::engine {

// --- access_json.cc ---
// The stored form of ObjectEntry::identity, earlier_readers and was_unauthorized.

void write_access_fields(const ObjectEntry& entry, codec::JsonWriter& json);
void parse_access_fields(const codec::JsonValue& object, ObjectEntry& entry);

// --- resolution_json.cc ---
// The stored form of a resolution: the field "resolution" of an object or a statement (docs/formats/sql-objects.md).

// Adds the field to the open object of `json`, unless `resolution` is null.
void write_resolution(const sql::ResolutionPtr& resolution, codec::JsonWriter& json);
// Null if `object` has no such field. Errors: kMalformedFile.
Result<sql::ResolutionPtr> parse_resolution(const codec::JsonValue& object);

// --- version_json.cc ---
// The stored form of ObjectEntry::history, is_continued, former_rows and frozen, and of ObjectsFile::former_sinks.
//
// Format: docs/formats/sql-objects.md.
//
// Errors: kMalformedFile.

// They are fields of the enclosing object.
void write_version_fields(const ObjectEntry& entry, codec::JsonWriter& json);
Result<void> parse_version_fields(const codec::JsonValue& object, ObjectEntry& entry);

std::string former_sinks_text(const std::vector<FormerSink>& sinks);
std::vector<FormerSink> parse_former_sinks(const codec::JsonValue& list);

}  // namespace weir::engine
