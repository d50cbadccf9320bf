// One value of a JSON record into a column.
#pragma once

#include <string_view>

#include "weir/columnar/column.h"
#include "weir/columnar/json/json_reader.h"

namespace weir::columnar::detail {

// Each adds the value and returns true, or adds nothing and returns false: it is none of the column's type.
// `characters` are those of a string, without quotes and escapes.
bool add_json_string(ColumnBuilder& into, std::string_view characters);
// `token` is what stands where a number, true or false belong, without spaces after it. Anything may stand there.
bool add_json_token(ColumnBuilder& into, std::string_view token, EpochUnit unit);
// Any value as it is written; for text and jsonb only.
bool add_json_text(ColumnBuilder& into, std::string_view json);
// A JSON array as it is written, for an array column: each element must be a value of the element type, or null.
bool add_json_array(ColumnBuilder& into, std::string_view json, EpochUnit unit);

}  // namespace weir::columnar::detail
