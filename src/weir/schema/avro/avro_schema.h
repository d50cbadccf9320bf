// The model of an Avro schema, and the operations on it. Pure.
//
// Invariants: types refer to each other by their index in `AvroSchema::types`, so a recursive type is a cycle of indexes.
// Each named type occurs once.
//
// Errors: kInvalidArgument, with what is wrong.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/error.h"
#include "weir/schema/schema.h"

namespace weir::schema {

enum class AvroKind : uint8_t {
  kNull,
  kBoolean,
  kInt,
  kLong,
  kFloat,
  kDouble,
  kBytes,
  kString,
  kRecord,
  kEnum,
  kFixed,
  kArray,
  kMap,
  kUnion
};

// A logical type that is unknown, or invalid for its underlying type, is kNone, as the specification requires.
enum class AvroLogical : uint8_t { kNone, kDecimal, kUuid, kDate, kTime, kTimestamp, kLocalTimestamp, kDuration };

struct AvroField {
  std::string name;
  std::vector<std::string> aliases;
  uint32_t type = 0;
  std::optional<std::string> default_json;  // null if there is no default, or it is not a value of the type
  // Set by a reader that adds a field to its copy of the writer's schema: the JSON to write instead of reading a value.
  std::string constant_json = {};
};

struct AvroType {
  AvroKind kind = AvroKind::kNull;
  AvroLogical logical = AvroLogical::kNone;
  int32_t precision = 0;             // of a decimal
  int32_t scale = 0;                 // the digits after the point: of a decimal, or of the seconds of a time or timestamp
  std::string name;                  // the full name of a record, enum or fixed; otherwise the kind, such as "long"
  std::vector<std::string> aliases;  // as written; see is_avro_alias()
  std::string connect_name;          // Kafka Connect's logical type, such as "io.debezium.time.Date"
  std::vector<AvroField> fields;
  std::vector<std::string> symbols;
  std::optional<std::string> default_symbol;
  std::vector<uint32_t> children;  // the items of an array, the values of a map, or the branches of a union
  size_t size = 0;                 // of a fixed

  bool is_named() const { return kind == AvroKind::kRecord || kind == AvroKind::kEnum || kind == AvroKind::kFixed; }
};

struct AvroSchema {
  std::vector<AvroType> types;  // including the referenced types that are used
  uint32_t root = 0;
  std::string text;  // see Schema::text()
  std::string normalized_text;
  size_t expanded_bytes = 0;  // see expanded_size.h
  // `text` with the definitions of the referenced types. Empty if it has none; nullopt if it would be nested too deeply.
  std::optional<std::string> resolved_text = std::string();
};

// Whether `full_name` is an alias of `type`. An alias without a namespace has that of the type.
bool is_avro_alias(const AvroType& type, std::string_view full_name);

Result<AvroSchema> parse_avro(std::string_view text, std::span<const Reference> references = {});

// The reasons why `reader` cannot read all values of `writer`, by the specification's rules of schema resolution.
std::vector<std::string> avro_incompatibilities(const AvroSchema& reader, const AvroSchema& writer);

// Appends the default of a field in the binary encoding. Returns false and appends nothing if the field has no valid default.
// A default can include those of nested fields, so each value and each byte is subtracted from `steps_left`.
bool append_avro_default(const AvroSchema& schema, const AvroField& field, std::string& out, size_t& steps_left);

// One value in Avro's binary encoding, which must fill `payload`, as JSON for people (docs/decoding.md).
Result<std::string> avro_to_json(const AvroSchema& schema, std::string_view payload);
// The same for a value of `schema.types[type]` within a larger payload, whose values share `bytes_left`. What was written is
// subtracted, also after an error.
Result<std::string> avro_to_json(const AvroSchema& schema, uint32_t type, std::string_view payload, size_t& bytes_left);
Result<std::string> avro_to_json(const AvroSchema& schema, uint32_t type, std::string_view payload);

}  // namespace weir::schema
