// SQL arrays: one-dimensional, with subscripts from 1.
//
// Format: the elements in sequence, each encoded as a cell (row.h).
//
// Invariants: only this file and `append_cell` produce the bytes, so readers assume that they are well-formed.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/columnar/column.h"

namespace weir::columnar {

// Decodes the elements into the rows of a column.
ColumnPtr elements_of(std::string_view array, TypeKind element);
std::string array_from(const Column& elements);
// Appends the element at the 0-based `index` to a column of the element type, or NULL if there is none.
void add_element(std::string_view array, int64_t index, ColumnBuilder& into);

// Formats the array as PostgreSQL prints it ({1,NULL,"two words"}), or as JSON ([1, null]).
std::string array_text(std::string_view array, TypeKind element);
std::string array_json(std::string_view array, TypeKind element);
// Splits an array literal into its elements; a NULL element is nullopt. Returns nullopt if the literal is malformed or
// multidimensional.
std::optional<std::vector<std::optional<std::string>>> parse_array(std::string_view text);

}  // namespace weir::columnar
