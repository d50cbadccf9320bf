// One value with its type: a literal of a query, a cell of a row that somebody asked for.
#pragma once

#include <string>
#include <variant>

#include "weir/columnar/numeric.h"
#include "weir/columnar/type.h"

namespace weir::columnar {

struct Value {
  Type type;
  // NULL; boolean; smallint to bigint, date, timestamps; float8; numeric; interval; text, jsonb, arrays, unknown.
  std::variant<std::monostate, bool, int64_t, double, Numeric, Interval, std::string> datum;

  bool is_null() const { return std::holds_alternative<std::monostate>(datum); }
};

// As PostgreSQL prints it: "t", "2026-03-29 01:00:00+00", "1 day 02:00:00". "" for NULL.
std::string text_of(const Value& value);
// As JSON: numbers and booleans bare, jsonb as it is, arrays as lists, everything else quoted; times in ISO 8601 with a T and,
// with a zone, Z. A float8 that JSON cannot say (NaN, Infinity) is a string.
std::string json_of(const Value& value);

}  // namespace weir::columnar
