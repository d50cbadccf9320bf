// The limits on schemas and payloads, which are untrusted. docs/internals/schema.md lists them.
#pragma once

#include <algorithm>
#include <cstddef>

namespace weir::schema {

inline constexpr size_t kSchemaBytesMax = 2 << 20;
inline constexpr size_t kReferencesMax = 1000;
inline constexpr size_t kReferenceBytesMax = 16 << 20;  // of all references of a schema
inline constexpr size_t kNameBytesMax = 1024;           // the full name of an Avro type

// See expanded_size.h. Every schema is parsed within the first limit, and only a new one must be within the second.
inline constexpr size_t kExpandedBytesMax = 256 << 20;
inline constexpr size_t kNewExpandedBytesMax = 64 << 20;

// Types inside types, imports of imports, and values inside values.
inline constexpr size_t kDepthMax = 100;
// An Avro record inside a record takes three levels of JSON.
inline constexpr size_t kJsonDepthMax = 3 * kDepthMax + 10;

// Reserved and extension ranges in a .proto file. libprotobuf compares each with every other.
inline constexpr size_t kProtoRangesMax = 2000;
// Opening brackets in the value of one Protobuf option.
inline constexpr size_t kOptionBracketsMax = 500;

// Types, fields and symbols that one compatibility check visits, and the reasons that it lists.
inline constexpr size_t kComparisonStepsMax = 2'000'000;
inline constexpr size_t kReasonsMax = 100;
inline constexpr size_t kReasonPartBytesMax = 4096;  // of the place in a reason, and of its text

inline constexpr size_t kDecimalBytesMax = 512;  // over 1,200 digits

// The size of a payload as JSON. An Avro block can declare any number of items that take no bytes, so this also limits
// block counts, and keeps the time of a conversion proportional to its input.
constexpr size_t json_bytes_max(size_t payload_bytes) {
  return std::min<size_t>({(256 << 10) + 1024 * payload_bytes, (8 << 20) + 32 * payload_bytes, 128 << 20});
}

}  // namespace weir::schema
