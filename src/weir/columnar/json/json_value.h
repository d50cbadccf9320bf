// Converts one JSON value and appends it to a column.
#pragma once

#include <string_view>

#include "weir/base/error.h"
#include "weir/columnar/batch.h"
#include "weir/columnar/column.h"
#include "weir/columnar/time/epoch_unit.h"

namespace weir::columnar::detail {

// Each function appends the value and returns true, or appends nothing and returns false if the value does not fit the column's
// type.
//
// `characters` is a string without its quotes and escapes.
bool add_json_string(ColumnBuilder& into, std::string_view characters, EpochUnit unit);
// `token` is an unquoted value without trailing whitespace. It has not been validated as a number, true or false.
bool add_json_token(ColumnBuilder& into, std::string_view token, EpochUnit unit);
// `json` is the raw text of any JSON value. Only text and jsonb columns accept it.
bool add_json_text(ColumnBuilder& into, std::string_view json);
// `json` is the raw text of a JSON array, and `into` is an array column. Each element must be null or fit the element type.
bool add_json_array(ColumnBuilder& into, std::string_view json, EpochUnit unit);

// The end of the error message for `json`, which does not fit a column of this kind: "; " and advice, or empty.
std::string_view json_value_hint(TypeKind kind, std::string_view json, EpochUnit unit);

}  // namespace weir::columnar::detail
