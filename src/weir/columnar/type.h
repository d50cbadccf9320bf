// The SQL types of values in columns: PostgreSQL's names and meanings.
//
// How a value of each type lies in a Column (column.h):
//   boolean           bool                    smallint, integer, bigint   int16_t, int32_t, int64_t
//   numeric           Numeric (numeric.h)     float8                      double
//   date              int32_t, days since 1970-01-01
//   timestamp(tz)     int64_t, microseconds since 1970-01-01 (timestamptz: UTC)
//   interval          Interval                text, jsonb, arrays         bytes in the heap: json_text.h, array.h
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace weir::columnar {

enum class TypeKind : uint8_t {
  kUnknown,  // a quoted literal or NULL whose use decides; never the type of a Column that is stored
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
  kArray,  // of Type::element
};

// Whose number a bigint of the system tables is: PostgreSQL's regclass, regtype and their like, which are shown by the name of
// what they number. Only sql knows the names.
//
// kVector: an array of such numbers that is shown as int2vector and oidvector are, "1 2 3".
enum class OidAlias : uint8_t { kNone, kRelation, kType, kFunction, kSignature, kSchema, kRole, kVector };

struct Type {
  TypeKind kind = TypeKind::kUnknown;
  int16_t precision = 0;  // of numeric(precision, scale); 0: any
  int16_t scale = 0;
  TypeKind element = TypeKind::kUnknown;  // of an array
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

// Bytes of one value in Column::fixed; 0 for those that lie in the heap.
size_t fixed_width(TypeKind kind);
inline bool is_text_like(TypeKind kind) {
  return kind == TypeKind::kText || kind == TypeKind::kJsonb || kind == TypeKind::kArray;
}
inline Type array_of(TypeKind element) { return {.kind = TypeKind::kArray, .element = element}; }
inline Type element_of(const Type& array) { return {.kind = array.element}; }
// Without what only some values of the kind have: the digits of a numeric.
inline Type without_modifiers(const Type& type) { return {.kind = type.kind, .element = type.element}; }
inline bool is_integer(TypeKind kind) { return kind >= TypeKind::kSmallint && kind <= TypeKind::kBigint; }
inline bool is_number(TypeKind kind) { return kind >= TypeKind::kSmallint && kind <= TypeKind::kFloat8; }

// "numeric(10,2)", "timestamp with time zone", "text[]": as PostgreSQL prints it.
std::string name_of(const Type& type);
// By any of PostgreSQL's names, in lower case, without parameters: "int8", "bigint", "double precision". None: no such type.
std::optional<TypeKind> type_named(std::string_view name);

}  // namespace weir::columnar
