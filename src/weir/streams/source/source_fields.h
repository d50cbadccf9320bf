// The nested and computed columns of a source.
//
// The declared columns of such a source are its top-level columns, in which a ROW is jsonb, followed by one column for each field
// of each ROW, named by its path: "bid.price". `SELECT *` omits the latter. As they are ordinary columns, a dataflow decodes only
// the fields that it reads.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "weir/columnar/json/json_reader.h"
#include "weir/streams/plan.h"

namespace weir::streams {

// The last part of the name of the column that is true if a ROW is present, and otherwise NULL: "bid.?present?".
inline constexpr std::string_view kRowPresenceField = "?present?";

struct SourceFields {
  std::vector<columnar::JsonColumn> layout;  // by declared column
  // By declared column; null unless it is computed. It refers to the source's schema, but to no later computed column.
  std::vector<ExpressionPtr> computed;
};

// The number of declared columns that `SELECT *` omits.
size_t nested_column_count(const SourceDefinition& source);
// Returns `columns` and all columns from which they are computed, in ascending order.
std::vector<size_t> with_dependencies(const SourceDefinition& source, std::vector<size_t> columns);
// How those of `columns` that are nested or computed get their values; empty if there are none. It is stored in signatures, so it
// must not change.
std::string fields_text(const SourceDefinition& source, std::span<const size_t> columns);

}  // namespace weir::streams
