// Evaluates one comparison of a KeyCondition to ranges of the key bytes of its column (columnar/row.h). No I/O.
//
// A bound is never cast to the column's type, which could round it or fail.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "weir/sql/planner/key_condition.h"

namespace weir::sql {

// No key starts with this byte, so a key followed by it is above that key with any further columns.
inline constexpr char kAfterKey = '\xFF';
inline constexpr std::string_view kKeyOfNull = "\xFE";

struct KeyRange {
  std::string begin;
  std::string end;  // exclusive

  bool is_single_value() const { return end.size() == begin.size() + 1 && end.back() == kAfterKey && end.starts_with(begin); }
  friend bool operator==(const KeyRange&, const KeyRange&) = default;
};
// Ascending, disjoint, and none is empty.
using KeyRanges = std::vector<KeyRange>;

// Beyond the range of bigint, the result is below or above the keys of all integers.
std::string key_of_integer(__int128 number);

// Whether the keys of a type sort like its values.
bool has_ordered_keys(const columnar::Type& type);

// `type` is that of the column. These return nullopt if any key may match, and if a value cannot be computed: the query itself
// then reports the error.
std::optional<KeyRanges> key_ranges_of(const KeyCondition& comparison, const columnar::Type& type);
std::optional<KeyRanges> key_ranges_of(std::span<const columnar::Value> values, KeyColumn column, const columnar::Type& type);

KeyRanges intersect_key_ranges(const KeyRanges& a, const KeyRanges& b);

// Applies `element` to the elements of an array. Null after an error.
columnar::ColumnPtr converted_elements(const columnar::Value& array, const columnar::Expression& element);

}  // namespace weir::sql
