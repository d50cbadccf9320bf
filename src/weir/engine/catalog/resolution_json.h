// The stored form of a resolution: the field "resolution" of an object or a statement (docs/formats/sql-objects.md).
#pragma once

#include "weir/codec/json.h"
#include "weir/codec/json_writer.h"
#include "weir/sql/resolution.h"

namespace weir::engine {

// Adds the field to the open object of `json`, unless `resolution` is null.
void write_resolution(const sql::ResolutionPtr& resolution, codec::JsonWriter& json);
// Null if `object` has no such field. Errors: kMalformedFile.
Result<sql::ResolutionPtr> parse_resolution(const codec::JsonValue& object);

}  // namespace weir::engine
