// Parses JSON documents that are nested more deeply than the 32 levels that `parse_json` accepts, such as schemas. Pure.
#pragma once

#include <cstddef>
#include <string_view>

#include "weir/base/error.h"
#include "weir/codec/json.h"

namespace weir::codec {

// Like `parse_json`, with at most `depth_max` arrays and objects inside each other.
Result<JsonValue> parse_nested_json(std::string_view text, size_t depth_max);

}  // namespace weir::codec
