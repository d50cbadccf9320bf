// The numeric type that a schema gives a field. Decoded JSON does not show it: Protobuf's 64-bit integers are strings, and a
// whole double has no fraction. Pure.
#pragma once

#include <span>
#include <string>

#include "weir/schema/schema.h"

namespace weir::console {

enum class DeclaredNumber : uint8_t { kNone, kInteger, kNumeric };

// `payload` is that of schema::Prefix. Names ignore case. kNone if the field is not always a number of one kind, or null.
DeclaredNumber declared_number(const schema::Schema& schema, std::string_view payload, std::span<const std::string> path);

}  // namespace weir::console
