// Expected rows: their conversion from YAML to the types of a result, and their comparison with it. Pure.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "weir/columnar/batch.h"
#include "weir/sqltest/yaml_tree.h"

namespace weir::sqltest {

// The year 2200. The simulated clock counts nanoseconds in 64 bits.
inline constexpr int64_t kTimeMaxMs = 7'258'118'400'000;

using Row = std::vector<columnar::Value>;
using PartialRow = std::map<size_t, columnar::Value>;  // by column; the others are not compared

// Gives YAML's .inf and .nan their SQL spelling, if `type` is a number or an array of numbers.
void spell_special_numbers(Yaml& node, const columnar::Type& type);
Result<columnar::Value> typed_value(const Yaml& node, const columnar::Type& type);
// An error names the column.
Result<columnar::Value> column_value(Yaml node, const columnar::Field& column);
// A finite time, in milliseconds since 1970.
Result<int64_t> time_ms_of(const Yaml& node);
std::string time_text(int64_t time_ms);
columnar::Value text_value(std::string text);
// As in CREATE TABLE, without the parentheses.
std::string column_list(const columnar::Schema& schema);

// A value that its column's type would change stays an untyped literal, which matches nothing.
Result<std::vector<PartialRow>> bind_rows(const Yaml& list, const columnar::Schema& schema);

// Pairs each expected row with a different actual row, in any order. Returns an empty string if none is left on either side;
// otherwise a line for each, with "-" if it is missing and "+" if it is unexpected. Unexpected rows show the columns that are
// compared, or the first `default_columns` if there are none.
std::string diff_rows(const columnar::Schema& schema, const std::vector<PartialRow>& expected, const std::vector<Row>& actual,
                      size_t default_columns = SIZE_MAX);

}  // namespace weir::sqltest
