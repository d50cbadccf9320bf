// Array functions and operators. Elements are compared by their keys (row.h), so NULL equals NULL.
#include <algorithm>
#include <cmath>
#include <limits>

#include <fmt/core.h>

#include "weir/columnar/array.h"
#include "weir/columnar/expression/array_call.h"
#include "weir/columnar/functions/each.h"
#include "weir/columnar/portable_nan.h"
#include "weir/columnar/row.h"
#include "weir/columnar/time/session_zone.h"

namespace weir::columnar {
namespace {

using enum TypeKind;
using Arguments = std::vector<ExpressionPtr>;

std::vector<std::string> keys_of(const Column& elements) {
  std::vector<std::string> keys;
  for (uint32_t i = 0; i < elements.rows; ++i) keys.push_back(key_at(elements, i));
  return keys;
}

// Type resolution.

Result<Type> its_element(std::string_view name, Arguments& arguments) {
  WEIR_TRY(const Type array, convert_to_array(name, arguments, 0));
  return element_of(array);
}

Result<Type> elements_to_array(std::string_view, Arguments& arguments) {
  if (arguments.empty()) return array_of(kText);
  WEIR_TRY(const Type type, common_type("ARRAY", arguments));
  if (type.kind == kArray)
    return fail(SqlState::kFeatureNotSupported, "multidimensional arrays are not supported; use jsonb for nested lists");
  for (size_t i = 0; i < arguments.size(); ++i) WEIR_CHECK(convert(arguments, i, without_modifiers(type)));
  return array_of(type.kind);
}

Result<Type> subscript_type(std::string_view name, Arguments& arguments) {
  if (arguments[0]->type().kind == kJsonb) {
    return fail(SqlState::kDatatypeMismatch, arguments.size() > 2 ? "jsonb subscript does not support slices"
                                                                  : "subscripting jsonb is not supported; use column->0");
  }
  if (const Type& type = arguments[0]->type(); type.kind != kArray && type.kind != kUnknown) {
    return fail(SqlState::kDatatypeMismatch,
                fmt::format("cannot subscript type {} because it does not support subscripting", name_of(type)));
  }
  WEIR_TRY(const Type array, convert_to_array(name, arguments, 0));
  for (size_t i = 1; i < arguments.size(); ++i) {
    if (const TypeKind kind = arguments[i]->type().kind; !is_number(kind) && kind != kUnknown)
      return fail(SqlState::kDatatypeMismatch, "array subscript must have type integer");
    WEIR_TRY(arguments[i], make_cast(arguments[i], {kInteger}));
  }
  return arguments.size() == 2 ? element_of(array) : array;
}

// Resolves two arrays to one type. An untyped literal takes the type of the other array.
Result<Type> both_arrays(std::string_view name, Arguments& arguments) {
  const size_t known = arguments[0]->type().kind == kUnknown ? 1 : 0;
  WEIR_TRY(const Type type, convert_to_array(name, arguments, known));
  WEIR_TRY(const Type other, convert_to_array(name, arguments, 1 - known, type.element));
  if (other == type) return type;
  if (is_implicitly_castable(other.element, type.element)) {
    WEIR_TRY(arguments[1 - known], make_cast(arguments[1 - known], type));
    return type;
  }
  if (!is_implicitly_castable(type.element, other.element)) return undefined_function(name, arguments);
  WEIR_TRY(arguments[known], make_cast(arguments[known], other));
  return other;
}
constexpr auto kTestOfArrays = returning<both_arrays, kBoolean>;

// An array followed by one or two elements. All are cast to the widest of their types.
Result<Type> array_and_element(std::string_view name, Arguments& arguments) {
  WEIR_TRY(Type array, convert_to_array(name, arguments, 0, arguments[1]->type().kind));
  for (size_t i = 1; i < arguments.size(); ++i) {
    if (is_implicitly_castable(array.element, arguments[i]->type().kind)) array = array_of(arguments[i]->type().kind);
  }
  if (array.element != arguments[0]->type().element) {
    WEIR_TRY(arguments[0], make_cast(arguments[0], array));
  }
  for (size_t i = 1; i < arguments.size(); ++i) WEIR_CHECK(convert(arguments, i, element_of(array)));
  return array;
}
Result<Type> array_and_count(std::string_view name, Arguments& arguments) {
  WEIR_CHECK(convert(arguments, 1, {kInteger}));
  return convert_to_array(name, arguments, 0);
}
Result<Type> element_and_array(std::string_view name, Arguments& arguments) {
  std::swap(arguments[0], arguments[1]);
  const Result<Type> type = array_and_element(name, arguments);
  std::swap(arguments[0], arguments[1]);
  return type;
}
Result<Type> concatenation_type(std::string_view name, Arguments& arguments) {
  const bool has_element = arguments[1]->type().kind != kArray && arguments[1]->type().kind != kUnknown;
  if (arguments[0]->type().kind == kArray) return has_element ? array_and_element(name, arguments) : both_arrays(name, arguments);
  return arguments[0]->type().kind == kUnknown ? both_arrays(name, arguments) : element_and_array(name, arguments);
}

Result<Type> array_and_texts(std::string_view name, Arguments& arguments) {
  WEIR_CHECK(convert_to_array(name, arguments, 0));
  for (size_t i = 1; i < arguments.size(); ++i) WEIR_CHECK(convert(arguments, i, {kText}));
  return Type{kText};
}

Result<Type> array_and_fraction(std::string_view name, Arguments& arguments) {
  WEIR_TRY(const Type array, convert_to_array(name, arguments, 0));
  WEIR_CHECK(convert(arguments, 1, {kFloat8}));
  return element_of(array);
}
Result<Type> numbers_and_fraction(std::string_view name, Arguments& arguments) {
  WEIR_CHECK(array_and_fraction(name, arguments));
  if (!is_number(arguments[0]->type().element)) return undefined_function(name, arguments);
  WEIR_TRY(arguments[0], make_cast(arguments[0], array_of(kFloat8)));
  return Type{kFloat8};
}

// Evaluation.

void make_array(const ArrayRow& row) {
  std::string array;
  for (size_t i = 0; i < row.arguments.size(); ++i) append_cell(array, *row.value(i), 0);
  row.out.add_text(array);
}

void itself(const ArrayRow& row) { row.out.add_text(row.get<std::string_view>(0)); }

void subscript(const ArrayRow& row) {
  const int64_t first = int64_t{row.get<int32_t>(1)} - row.first_subscript(0);
  if (row.arguments.size() == 2) return add_element(row.get<std::string_view>(0), first, row.out);
  const ColumnPtr elements = row.elements(0);
  std::string part;
  const int64_t last = std::min<int64_t>(int64_t{row.get<int32_t>(2)} - row.first_subscript(0), int64_t{elements->rows} - 1);
  for (int64_t i = std::max<int64_t>(first, 0); i <= last; ++i) append_cell(part, *elements, static_cast<uint32_t>(i));
  row.out.add_text(part);
}

void length_of_array(const ArrayRow& row) {
  const auto length = static_cast<int32_t>(row.elements(0)->rows);
  if (row.get<int32_t>(1) != 1 || length == 0) return row.out.add_null();
  row.out.add(length);
}
void first_subscript(const ArrayRow& row) {
  if (row.get<int32_t>(1) != 1 || row.get<std::string_view>(0).empty()) return row.out.add_null();
  row.out.add(row.first_subscript(0));
}
void last_subscript(const ArrayRow& row) {
  const auto length = static_cast<int32_t>(row.elements(0)->rows);
  if (row.get<int32_t>(1) != 1 || length == 0) return row.out.add_null();
  row.out.add(row.first_subscript(0) + length - 1);
}
void count_of_elements(const ArrayRow& row) { row.out.add(static_cast<int32_t>(row.elements(0)->rows)); }
void dimensions(const ArrayRow& row) {
  if (row.get<std::string_view>(0).empty()) return row.out.add_null();
  row.out.add(int32_t{1});
}

// NULL elements are skipped unless a third argument gives their replacement.
void joined_text(const ArrayRow& row) {
  if (row.is_null(0) || row.is_null(1)) return row.out.add_null();
  const ColumnPtr elements = row.elements(0);
  const bool shows_nulls = row.arguments.size() > 2 && !row.is_null(2);
  std::string text;
  bool is_first = true;
  for (uint32_t i = 0; i < elements->rows; ++i) {
    if (elements->is_null(i) && !shows_nulls) continue;
    if (!row.check_result_size(text.size())) return;
    if (!is_first) text += row.get<std::string_view>(1);
    text += elements->is_null(i) ? std::string(row.get<std::string_view>(2)) : text_of(elements->value(i));
    is_first = false;
  }
  row.out.add_text(text);
}

bool is_element(const ArrayRow& row, size_t argument) { return row.arguments[argument].column().type.kind != kArray; }

void concatenated(const ArrayRow& row) {
  std::string array;
  for (size_t i = 0; i < 2; ++i) {
    if (is_element(row, i))
      append_cell(array, *row.value(i), 0);
    else if (!row.is_null(i))
      array += row.get<std::string_view>(i);
  }
  if (row.is_null(0) && row.is_null(1) && !is_element(row, 0) && !is_element(row, 1)) return row.out.add_null();
  row.out.add_text(array);
}

void position_of_element(const ArrayRow& row) {
  if (row.is_null(0)) return row.out.add_null();
  const std::vector<std::string> keys = keys_of(*row.elements(0));
  const auto found = std::ranges::find(keys, key_at(*row.value(1), 0));
  if (found == keys.end()) return row.out.add_null();
  row.out.add(static_cast<int32_t>(found - keys.begin() + 1));
}
void without_element(const ArrayRow& row) {
  if (row.is_null(0)) return row.out.add_null();
  const ColumnPtr elements = row.elements(0);
  const std::string gone = key_at(*row.value(1), 0);
  std::string array;
  for (uint32_t i = 0; i < elements->rows; ++i) {
    if (key_at(*elements, i) != gone) append_cell(array, *elements, i);
  }
  row.out.add_text(array);
}

void positions_of_element(const ArrayRow& row) {
  if (row.is_null(0)) return row.out.add_null();
  const std::vector<std::string> keys = keys_of(*row.elements(0));
  const std::string sought = key_at(*row.value(1), 0);
  ColumnBuilder places({kInteger});
  for (size_t i = 0; i < keys.size(); ++i) {
    if (keys[i] == sought) places.add(static_cast<int32_t>(i + 1));
  }
  row.out.add_text(array_from(*places.finish()));
}
void with_replaced(const ArrayRow& row) {
  if (row.is_null(0)) return row.out.add_null();
  const ColumnPtr elements = row.elements(0);
  const std::string gone = key_at(*row.value(1), 0);
  std::string array;
  for (uint32_t i = 0; i < elements->rows; ++i) {
    key_at(*elements, i) == gone ? append_cell(array, *row.value(2), 0) : append_cell(array, *elements, i);
    if (!row.check_result_size(array.size())) return;
  }
  row.out.add_text(array);
}
void bounds(const ArrayRow& row) {
  const uint32_t count = row.elements(0)->rows;
  count == 0 ? row.out.add_null() : row.out.add_text(fmt::format("[1:{}]", count));
}
void without_last(const ArrayRow& row) {
  const ColumnPtr elements = row.elements(0);
  const auto count = row.get<int32_t>(1);
  if (count < 0 || static_cast<uint32_t>(count) > elements->rows)
    return row.fail(SqlState::kArraySubscriptError,
                    fmt::format("number of elements to trim must be between 0 and {}", elements->rows));
  std::string array;
  for (uint32_t i = 0; i + static_cast<uint32_t>(count) < elements->rows; ++i) append_cell(array, *elements, i);
  row.out.add_text(array);
}

template <size_t whole, size_t part>
void has_all(const ArrayRow& row) {
  std::vector<std::string> keys = keys_of(*row.elements(whole));
  std::ranges::sort(keys);
  const ColumnPtr wanted = row.elements(part);
  bool has = true;
  for (uint32_t i = 0; has && i < wanted->rows; ++i) {
    has = !wanted->is_null(i) && std::ranges::binary_search(keys, key_at(*wanted, i));
  }
  row.out.add(has);
}
void overlap(const ArrayRow& row) {
  std::vector<std::string> keys = keys_of(*row.elements(0));
  std::ranges::sort(keys);
  const ColumnPtr others = row.elements(1);
  bool has = false;
  for (uint32_t i = 0; !has && i < others->rows; ++i) {
    has = !others->is_null(i) && std::ranges::binary_search(keys, key_at(*others, i));
  }
  row.out.add(has);
}

int compare_arrays(const ArrayRow& row) {
  const auto ordered_key = [](const Column& array) {
    if (!TimeZoneScope::current().has_wide_json_numbers) return key_at(array, 0);
    std::string key;
    append_ordered_key(key, array, 0, {.has_wide_json_numbers = true});
    return key;
  };
  const int order = ordered_key(*row.value(0)).compare(ordered_key(*row.value(1)));
  return order < 0 ? -1 : order > 0 ? 1 : 0;
}
template <int first, int second>
void comparison(const ArrayRow& row) {
  const int order = compare_arrays(row);
  row.out.add(order == first || order == second);
}

// The value of a scalar subquery, which may return at most one row.
void only_element(const ArrayRow& row) {
  const ColumnPtr elements = row.elements(0);
  if (elements->rows > 1)
    return row.fail(SqlState::kCardinalityViolation, "more than one row returned by a subquery used as an expression");
  if (elements->rows == 0) return row.out.add_null();
  row.out.add_from(*elements, 0);
}

// The first element at or above the given fraction of a sorted array.
void discrete_percentile(const ArrayRow& row) {
  const ColumnPtr elements = row.elements(0);
  const auto part = row.get<double>(1);
  if (!(part >= 0 && part <= 1))
    return row.fail(SqlState::kNumericValueOutOfRange, fmt::format("percentile value {} is not between 0 and 1", part));
  if (elements->rows == 0) return row.out.add_null();
  const double place = std::max(1.0, std::ceil(part * elements->rows));
  row.out.add_from(*elements, static_cast<uint32_t>(place) - 1);
}
void continuous_percentile(const ArrayRow& row) {
  const ColumnPtr elements = row.elements(0);
  const auto part = row.get<double>(1);
  if (!(part >= 0 && part <= 1))
    return row.fail(SqlState::kNumericValueOutOfRange, fmt::format("percentile value {} is not between 0 and 1", part));
  if (elements->rows == 0) return row.out.add_null();
  const double place = part * (elements->rows - 1);
  const auto below = static_cast<uint32_t>(std::floor(place));
  const auto above = static_cast<uint32_t>(std::ceil(place));
  const auto low = elements->get<double>(below);
  const auto high = elements->get<double>(above);
  row.out.add(below == above ? low : with_portable_nan(low + (place - below) * (high - low), low, high));
}
// The most frequent element of a sorted array; the first one in a tie.
void most_frequent(const ArrayRow& row) {
  const ColumnPtr elements = row.elements(0);
  uint32_t best = 0, best_count = 0;
  for (uint32_t begin = 0, end = 0; begin < elements->rows; begin = end) {
    const std::string key = key_at(*elements, begin);
    for (end = begin + 1; end < elements->rows && key_at(*elements, end) == key;) ++end;
    if (end - begin > best_count) best = begin, best_count = end - begin;
  }
  if (best_count == 0) return row.out.add_null();
  row.out.add_from(*elements, best);
}

constexpr size_t kAny = std::numeric_limits<size_t>::max();
constexpr ArrayFunction kArrays[] = {
    {"array", 0, kAny, elements_to_array, make_array, false},
    {"[]", 2, 3, subscript_type, subscript},
    {"unnest", 1, 1, one_array, itself},
    {"array_length", 2, 2, returning<array_and_integer, kInteger>, length_of_array},
    {"array_upper", 2, 2, returning<array_and_integer, kInteger>, last_subscript},
    {"array_lower", 2, 2, returning<array_and_integer, kInteger>, first_subscript},
    {"array_ndims", 1, 1, returning<one_array, kInteger>, dimensions},
    {"cardinality", 1, 1, returning<one_array, kInteger>, count_of_elements},
    {"array_to_string", 2, 3, array_and_texts, joined_text, false},
    {"array_append", 2, 2, array_and_element, concatenated, false},
    {"array_prepend", 2, 2, element_and_array, concatenated, false},
    {"array_cat", 2, 2, both_arrays, concatenated, false},
    {"||", 2, 2, concatenation_type, concatenated, false},
    {"array_position", 2, 2, returning<array_and_element, kInteger>, position_of_element, false},
    {"array_positions", 2, 2, returning<array_and_element, kArray, kInteger>, positions_of_element, false},
    {"array_replace", 3, 3, array_and_element, with_replaced, false},
    {"array_dims", 1, 1, returning<one_array, kText>, bounds},
    {"trim_array", 2, 2, array_and_count, without_last},
    {"array_remove", 2, 2, array_and_element, without_element, false},
    {"@>", 2, 2, kTestOfArrays, has_all<0, 1>},
    {"<@", 2, 2, kTestOfArrays, has_all<1, 0>},
    {"&&", 2, 2, kTestOfArrays, overlap},
    {"=", 2, 2, kTestOfArrays, comparison<0, 0>},
    {"<>", 2, 2, kTestOfArrays, comparison<-1, 1>},
    {"<", 2, 2, kTestOfArrays, comparison<-1, -1>},
    {">", 2, 2, kTestOfArrays, comparison<1, 1>},
    {"<=", 2, 2, kTestOfArrays, comparison<-1, 0>},
    {">=", 2, 2, kTestOfArrays, comparison<1, 0>},
    {"only", 1, 1, its_element, only_element},
    {"percentile_disc", 2, 2, array_and_fraction, discrete_percentile},
    {"percentile_cont", 2, 2, numbers_and_fraction, continuous_percentile},
    {"mode", 1, 1, its_element, most_frequent},
};

}  // namespace

Result<Type> one_array(std::string_view name, Arguments& arguments) { return convert_to_array(name, arguments, 0); }

Result<Type> array_and_integer(std::string_view name, Arguments& arguments) {
  WEIR_TRY(const Type array, convert_to_array(name, arguments, 0));
  WEIR_CHECK(convert(arguments, 1, {kInteger}));
  return array;
}

Result<Type> texts_to_texts(std::string_view, Arguments& arguments) {
  for (size_t i = 0; i < arguments.size(); ++i) WEIR_CHECK(convert(arguments, i, {kText}));
  return array_of(kText);
}

std::span<const ArrayFunction> array_functions() { return kArrays; }

}  // namespace weir::columnar
