// Maps PostgreSQL's types to Weir's, and converts values from PostgreSQL's text format to JSON. Pure.
//
// Input: the text has the form that postgres::use_canonical_text() selects.
//
// Invariants: no value is rounded or replaced. One that Weir's type cannot hold, such as a numeric NaN, is written as it is, so
// that the readers of the topic report it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "weir/columnar/type.h"

namespace weir::connect::cdc {

struct ValueType {
  enum class Encoding : uint8_t { kString, kBoolean, kNumber, kMoney, kTimestamp, kJson, kBase64, kBytes, kTrimmed };
  columnar::Type type = {.kind = columnar::TypeKind::kText};
  Encoding encoding = Encoding::kString;  // for an array, of its elements
  int16_t money_scale = 0;
};

// `oid` and `modifier` describe a base type, or the elements of an array. Unknown types, such as enums, map to text.
// `money_scale` is the number of fractional digits of the type money, which depends on the server's locale.
// If `trims_padding`, a char(n) value loses its trailing spaces, as in PostgreSQL's cast to text.
ValueType value_type_of(uint32_t oid, int32_t modifier, bool is_array, int16_t money_scale, bool trims_padding = false);

// Whether a relation's primary key can have this type. Other key columns are read as text.
bool is_key_type(const columnar::Type& type);

void append_json_value(std::string& out, const ValueType& type, std::string_view text);

}  // namespace weir::connect::cdc
