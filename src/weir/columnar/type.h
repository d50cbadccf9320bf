// The SQL types, with PostgreSQL's names and semantics.
//
// Representation in a Column (column.h):
// - boolean: bool.
// - smallint, integer, bigint: int16_t, int32_t, int64_t.
// - numeric: Numeric (numeric.h).
// - float8: double.
// - real: double too, with a value that a float represents exactly. Add `double{static_cast<float>(x)}`, never a float.
// - date: int32_t, days since 1970-01-01.
// - timestamp, timestamptz: int64_t, microseconds since 1970-01-01 (UTC for timestamptz).
// - time: int64_t, microseconds since midnight, from 0 to 86400000000 (24:00:00).
// - interval: Interval.
// - uuid: its 16 bytes in the heap, in the order in which they are printed.
// - bytea: its bytes in the heap.
// - text, jsonb, arrays: bytes in the heap (json/json_text.h, array.h).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace weir::columnar {

// The numbers are stored, so new kinds are added at the end.
enum class TypeKind : uint8_t {
  kUnknown,  // an untyped literal or NULL; never the type of a stored Column
  kBoolean,
  kSmallint,
  kInteger,
  kBigint,
  kNumeric,
  kFloat8,
  kText,
  kDate,
  kTimestamp,
  kTimestamptz,
  kInterval,
  kJsonb,
  kArray,   // of Type::element
  kFloat4,  // real
  kTime,    // without time zone
  kUuid,
  kBytea,
};

// Marks a bigint as one of PostgreSQL's OID alias types (regclass, regtype ...), which print as the name of the object. Only the
// sql module can resolve the names.
//
// kVector marks an array that prints like int2vector and oidvector: "1 2 3". kPlainOid and kNameArray mark the columns of a
// finished plan that clients receive as oid and name[].
enum class OidAlias : uint8_t { kNone, kRelation, kType, kFunction, kSignature, kSchema, kRole, kVector, kPlainOid, kNameArray };

struct Type {
  TypeKind kind = TypeKind::kUnknown;
  int16_t precision = 0;  // for numeric(precision, scale); 0 means unconstrained
  int16_t scale = 0;
  TypeKind element = TypeKind::kUnknown;  // for arrays
  OidAlias oid_alias = OidAlias::kNone;

  friend bool operator==(const Type&, const Type&) = default;
};

// Microseconds since 1970-01-01 UTC.
using TimestampUs = int64_t;

struct Interval {
  int32_t months = 0;
  int32_t days = 0;
  int64_t microseconds = 0;
};
static_assert(sizeof(Interval) == 16, "stored format");

// The bytes per value in Column::fixed; 0 for types stored in the heap.
size_t fixed_width(TypeKind kind);
inline bool is_variable_width(TypeKind kind) {
  return kind == TypeKind::kText || kind == TypeKind::kJsonb || kind == TypeKind::kArray || kind == TypeKind::kUuid ||
         kind == TypeKind::kBytea;
}
inline Type array_of(TypeKind element) { return {.kind = TypeKind::kArray, .element = element}; }
inline Type element_of(const Type& array) { return {.kind = array.element}; }
// The type without its precision, scale and OID alias.
inline Type without_modifiers(const Type& type) { return {.kind = type.kind, .element = type.element}; }
inline bool is_integer(TypeKind kind) { return kind >= TypeKind::kSmallint && kind <= TypeKind::kBigint; }
inline bool is_float(TypeKind kind) { return kind == TypeKind::kFloat4 || kind == TypeKind::kFloat8; }
inline bool is_number(TypeKind kind) { return is_integer(kind) || kind == TypeKind::kNumeric || is_float(kind); }

// The name as PostgreSQL prints it: "numeric(10,2)", "timestamp with time zone", "text[]".
std::string name_of(const Type& type);
// Looks up any of PostgreSQL's lowercase type names, without modifiers: "int8", "bigint", "double precision".
std::optional<TypeKind> find_type_kind(std::string_view name);

}  // namespace weir::columnar
