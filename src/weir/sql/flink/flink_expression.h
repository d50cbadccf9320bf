// Writes types, values and expressions in Flink SQL.
//
// All timestamps are Flink's TIMESTAMP, in UTC.
//
// Errors: kInvalidArgument with SQLSTATE 0A000, naming the construct that has no equivalent.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "weir/base/error.h"
#include "weir/columnar/expression/expression.h"

namespace weir::sql::flink {

// The Flink expression for each column of an input. It is empty if the column cannot be exported.
using Columns = std::vector<std::string>;

std::unexpected<Error> unsupported(std::string_view construct);

std::string identifier(std::string_view name);
std::string string_literal(std::string_view text);
Result<std::string> interval_literal(int64_t microseconds);
Result<std::string> type_name(const columnar::Type& type);
Result<std::string> expression_of(const columnar::Expression& expression, const Columns& columns);
Result<std::string> aggregate_of(const columnar::Aggregate& aggregate, const Columns& columns);

}  // namespace weir::sql::flink
