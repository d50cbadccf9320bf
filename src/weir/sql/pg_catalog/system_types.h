// The types of PostgreSQL 15 with its numbers for them, and which of ours holds their values.
//
// Owner    constants: made once, never changed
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
  std::string_view name;  // as pg_type has it: "int4", "_int4"
  int16_t length;         // bytes; -1: they vary; -2: up to a zero byte
  // Letters, each as pg_type has it: typtype, typcategory, typalign, typstorage. Then '*': the one of its category that is
  // preferred; '&': passed by reference, whatever its length; ';': what stands between the elements of an array.
  std::string_view traits;
  int64_t array;      // the type of arrays of it, or 0
  int64_t element;    // of an array, or 0
  int64_t collation;  // 0: it has none
  // What the names of its functions begin with: "int4" for int4in, int4out, int4recv and int4send. With '!' behind it the last
  // two are not there.
  std::string_view functions;

  bool is_array() const { return functions == "array_"; }
  bool is_by_value() const;
};

inline constexpr int64_t kTextOid = 25;

std::span<const SystemType> system_types();            // by oid
const SystemType* system_type(int64_t oid);            // null: there is none
const SystemType* system_type(std::string_view name);  // as in pg_type: "int4", "int4[]"
const SystemType* type_in_sql(std::string_view name);  // as a cast says it: "integer", "character varying[]"

// The type whose values ours are, and what a column of it says of their digits.
int64_t oid_of(const columnar::Type& type);
int32_t modifier_of(const columnar::Type& type);
// How values of it lie in columns here.
columnar::Type type_of(const SystemType& type);

// As format_type() says it: "numeric(10,2)", "timestamp with time zone", "???".
std::string type_text(int64_t oid, std::optional<int32_t> modifier);

}  // namespace weir::sql
