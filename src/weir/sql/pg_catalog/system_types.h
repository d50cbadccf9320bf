// The types of PostgreSQL 15 with their OIDs, and their mapping to Weir's types.
//
// Owner: static data, built once and never modified.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "weir/columnar/type.h"

namespace weir::sql {

struct SystemType {
  int64_t oid;
  std::string_view name;  // as in pg_type: "int4", "_int4"
  int16_t length;         // in bytes; -1 for variable length, -2 for null-terminated
  // pg_type's typtype, typcategory, typalign and typstorage, one letter each. Optional suffixes: '*' preferred in its category;
  // '&' passed by reference regardless of length; ';' the array delimiter.
  std::string_view traits;
  int64_t array;      // the OID of its array type, or 0
  int64_t element;    // the OID of its element type, or 0
  int64_t collation;  // 0 if not collatable
  // The prefix of its I/O functions: "int4" for int4in, int4out, int4recv and int4send. A trailing '!' means that the last two do
  // not exist.
  std::string_view functions;

  bool is_array() const { return functions == "array_"; }
  bool is_by_value() const;
};

inline constexpr int64_t kTextOid = 25;

std::span<const SystemType> system_types();                      // sorted by OID
const SystemType* system_type(int64_t oid);                      // null if unknown
const SystemType* system_type(std::string_view name);            // as in pg_type: "int4", "int4[]"
const SystemType* find_type_by_sql_name(std::string_view name);  // as written in a cast: "integer", "character varying[]"

// The OID and the type modifier of the PostgreSQL type that corresponds to `type`.
int64_t oid_of(const columnar::Type& type);
// The type modifier: the packed precision and scale of numeric(p,s), otherwise -1.
int32_t modifier_of(const columnar::Type& type);
// The Weir type that represents values of `type`.
columnar::Type type_of(const SystemType& type);

// The result of format_type(): "numeric(10,2)", "timestamp with time zone", "???".
std::string type_text(int64_t oid, std::optional<int32_t> modifier);

}  // namespace weir::sql
