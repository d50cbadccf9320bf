// A single typed value, such as a literal or one cell of a result row.
#pragma once

#include <string>
#include <variant>

#include "weir/columnar/numeric.h"
#include "weir/columnar/type.h"

namespace weir::columnar {

struct Value {
  Type type;
  // In order: NULL; boolean; integers, date, time and timestamps; real and float8; numeric; interval; text, uuid, bytea, jsonb,
  // arrays and untyped literals.
  std::variant<std::monostate, bool, int64_t, double, Numeric, Interval, std::string> datum;

  bool is_null() const { return std::holds_alternative<std::monostate>(datum); }
};

// PostgreSQL's text format: "t", "2026-03-29 01:00:00+00", "1 day 02:00:00". Empty for NULL.
std::string text_of(const Value& value);
// The value as JSON. Numbers, booleans, jsonb and arrays map to their JSON types; everything else is a string. Timestamps use ISO
// 8601, with Z for timestamptz. NaN and the infinities are strings.
std::string json_of(const Value& value);

}  // namespace weir::columnar
