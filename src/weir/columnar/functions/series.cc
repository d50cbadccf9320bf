// Functions that build arrays from other values: series of numbers and timestamps, and the parts of a string or a jsonb value.
// The planner turns the result of a set-returning function into one row per element.
#include <cmath>
#include <optional>

#include <fmt/core.h>

#include "weir/base/utf8.h"
#include "weir/base/work_scope.h"
#include "weir/columnar/array.h"
#include "weir/columnar/expression/array_call.h"
#include "weir/columnar/fixed_type.h"
#include "weir/columnar/functions/text_search.h"
#include "weir/columnar/json/json_parts.h"
#include "weir/columnar/row.h"
#include "weir/columnar/time/infinity.h"
#include "weir/columnar/time/session_zone.h"

namespace weir::columnar {
namespace {

using enum TypeKind;
using Arguments = std::vector<ExpressionPtr>;

constexpr int64_t kElementsMax = 10'000'000;

void all_subscripts(const ArrayRow& row) {
  ColumnBuilder numbers({kInteger});
  const auto length = static_cast<int32_t>(row.elements(0)->rows);
  for (int32_t i = 0; row.get<int32_t>(1) == 1 && i < length; ++i) numbers.add(row.first_subscript(0) + i);
  row.out.add_text(array_from(*numbers.finish()));
}

Result<Type> series_type(std::string_view name, Arguments& arguments) {
  const std::span<const ExpressionPtr> ends(arguments.data(), 2);
  WEIR_TRY(const Type type, common_type("generate_series", ends));
  TypeKind kind = type.kind == kSmallint ? kInteger : type.kind;
  if (kind == kDate) kind = kTimestamptz;
  const bool is_time = kind == kTimestamp || kind == kTimestamptz;
  if (!is_time && kind != kInteger && kind != kBigint && kind != kNumeric) return undefined_function(name, arguments);
  if (is_time && arguments.size() < 3) return undefined_function(name, arguments);
  WEIR_CHECK(convert(arguments, 0, {kind}));
  WEIR_CHECK(convert(arguments, 1, {kind}));
  if (arguments.size() > 2) WEIR_CHECK(convert(arguments, 2, {is_time ? kInterval : kind}));
  return array_of(kind);
}

// Whether the step is positive; nullopt if it is zero.
std::optional<bool> is_ascending(const ArrayRow& row) {
  if (row.arguments.size() < 3) return true;
  const ColumnPtr step = row.value(2);
  ColumnBuilder none(step->type);
  with_fixed_type(step->type.kind, [&](auto zero) { none.add(zero); });
  const std::string key = key_at(*step, 0);
  const std::string zero = key_at(*none.finish(), 0);
  if (key == zero) return std::nullopt;
  return key > zero;
}

// A lower bound, so that a series that is far too long fails before it is computed.
double least_series_steps(const ArrayRow& row, const Column& step) {
  const auto steps = [](double first, double last, double size) {
    constexpr double kRoundingError = 1e-14;
    return (std::fabs(last - first) - (std::fabs(first) + std::fabs(last)) * kRoundingError) / std::fabs(size);
  };
  if (step.type.kind == kNumeric)
    return steps(to_double(row.get<Numeric>(0)), to_double(row.get<Numeric>(1)), to_double(step.get<Numeric>(0)));
  const auto first = row.get<int64_t>(0);
  const auto last = row.get<int64_t>(1);
  if (is_infinite_time(first) || is_infinite_time(last)) return HUGE_VAL;
  constexpr double kLongDayUs = 25 * 3600e6;
  const auto size = step.get<Interval>(0);
  return steps(static_cast<double>(first), static_cast<double>(last),
               (std::fabs(size.months) * 31 + std::fabs(size.days)) * kLongDayUs + std::fabs(size.microseconds));
}

// Whether a step from `value` is known to pass `last`.
bool passes_series_end(const Numeric& value, const Numeric& step, const Numeric& last) {
  const NumericResult rest = subtract(last, value);
  return rest && (step.units() > 0 ? compare(step, *rest) > 0 : compare(step, *rest) < 0);
}

void series(const ArrayRow& row) {
  const std::optional<bool> is_up = is_ascending(row);
  if (!is_up) return row.fail(SqlState::kInvalidParameterValue, "step size cannot equal zero");
  ColumnPtr next = row.value(0);
  ColumnPtr step;
  if (row.arguments.size() > 2) {
    step = row.value(2);
  } else {
    const Result<ExpressionPtr> one = make_cast(make_literal({{kInteger}, int64_t{1}}), next->type);
    RowErrors none;
    step = (*one)->evaluate({.rows = 1}, nullptr, none);
  }
  const Result<ExpressionPtr> sum = make_call("+", {make_column(0, next->type, "a"), make_column(1, step->type, "b")});
  const std::string last = key_at(*row.value(1), 0);
  const bool is_too_long = least_series_steps(row, *step) > kElementsMax;
  std::string array;
  for (int64_t count = 0; !is_work_interrupted(); ++count) {
    const std::string key = key_at(*next, 0);
    if (*is_up ? key > last : key < last) break;
    if (count == kElementsMax || is_too_long)
      return row.fail(SqlState::kProgramLimitExceeded,
                      fmt::format("generate_series cannot return more than {} values", kElementsMax));
    if (!row.check_result_size(array.size())) return;
    append_cell(array, *next, 0);
    RowErrors errors;
    const ColumnPtr previous = next;
    next = (*sum)->evaluate({.schema = nullptr, .columns = {next, step}, .weights = {}, .rows = 1}, nullptr, errors);
    if (errors.empty()) continue;
    if (step->type.kind == kNumeric && handles_edge_cases() &&
        !passes_series_end(previous->get<Numeric>(0), step->get<Numeric>(0), row.get<Numeric>(1)))
      return row.fail(errors[0].state, errors[0].reason);
    break;  // the next value is out of range for the type
  }
  row.out.add_text(array);
}

// A fast path for integers, the most common case.
void integer_series(const ArrayRow& row) {
  if (row.result.element != kInteger && row.result.element != kBigint) return series(row);
  const bool is_wide = row.result.element == kBigint;
  const auto number = [&](size_t i) { return is_wide ? row.get<int64_t>(i) : row.get<int32_t>(i); };
  const __int128 step = row.arguments.size() > 2 ? number(2) : 1;
  if (step == 0) return row.fail(SqlState::kInvalidParameterValue, "step size cannot equal zero");
  const __int128 first = number(0), last = number(1);
  const __int128 count =
      step > 0 ? (first > last ? 0 : (last - first) / step + 1) : (first < last ? 0 : (first - last) / -step + 1);
  if (count > kElementsMax)
    return row.fail(SqlState::kProgramLimitExceeded,
                    fmt::format("generate_series cannot return more than {} values", kElementsMax));
  if (!row.check_result_size(static_cast<size_t>(count) * fixed_width(row.result.element))) return;
  ColumnBuilder numbers({row.result.element});
  numbers.reserve(static_cast<uint32_t>(count));
  for (__int128 i = 0; i < count; ++i) {
    const auto value = static_cast<int64_t>(first + i * step);
    is_wide ? numbers.add(value) : numbers.add(static_cast<int32_t>(value));
  }
  row.out.add_text(array_from(*numbers.finish()));
}

// Splitting strings.

// A NULL delimiter splits into characters. A part equal to the third argument becomes NULL.
void parts_of_text(const ArrayRow& row) {
  if (row.is_null(0)) return row.out.add_null();
  std::string_view text = row.get<std::string_view>(0);
  const bool has_null = row.arguments.size() > 2 && !row.is_null(2);
  ColumnBuilder parts({kText});
  const auto add = [&](std::string_view part) {
    if (has_null && part == row.get<std::string_view>(2)) return parts.add_null();
    parts.add_text(part);
  };
  if (row.is_null(1)) {
    while (!text.empty()) {
      size_t bytes = 1;
      while (bytes < text.size() && is_utf8_continuation(text[bytes])) ++bytes;
      add(text.substr(0, bytes));
      text.remove_prefix(bytes);
    }
  } else if (!text.empty()) {
    const auto delimiter = row.get<std::string_view>(1);
    size_t end = delimiter.empty() ? std::string_view::npos : find_part(text, delimiter);
    for (; end != std::string_view::npos; end = find_part(text, delimiter)) {
      add(text.substr(0, end));
      text.remove_prefix(end + delimiter.size());
    }
    add(text);
  }
  row.out.add_text(array_from(*parts.finish()));
}

// Expanding jsonb.

std::string_view kind_of_json(std::string_view json) {
  return json.front() == '{' ? "an object" : json.front() == '[' ? "an array" : "a scalar";
}

template <TypeKind element>
Result<Type> json_to_array(std::string_view, Arguments& arguments) {
  WEIR_CHECK(convert(arguments, 0, {kJsonb}));
  return array_of(element);
}

// Outputs the elements of a JSON array, or the values of an object, as an array.
template <TypeKind element>
void add_json_values(const ArrayRow& row, std::string_view json) {
  ColumnBuilder elements({element});
  std::string text;
  for (JsonItems items(json); items.next();) {
    if (element == kText && items.value() == "null") {
      elements.add_null();
      continue;
    }
    text.clear();
    if (element == kText)
      append_json_characters(text, items.value());
    else
      text = items.value();
    elements.add_text(text);
  }
  row.out.add_text(array_from(*elements.finish()));
}

template <TypeKind element>
void elements_of_json(const ArrayRow& row) {
  const auto json = row.get<std::string_view>(0);
  if (json.front() != '[')
    return row.fail(SqlState::kInvalidParameterValue, fmt::format("cannot extract elements from {}", kind_of_json(json)));
  add_json_values<element>(row, json);
}

void names_of_json(const ArrayRow& row) {
  const auto json = row.get<std::string_view>(0);
  if (json.front() != '{')
    return row.fail(SqlState::kInvalidParameterValue, fmt::format("cannot call jsonb_object_keys on {}", kind_of_json(json)));
  ColumnBuilder names({kText});
  std::string text;
  for (JsonItems items(json); items.next();) {
    text.clear();
    append_json_characters(text, items.name());
    names.add_text(text);
  }
  row.out.add_text(array_from(*names.finish()));
}

// information_schema._pg_expandarray: each element with its position. jsonb stands in for the record type: {"n": 1, "x": 5}.
void expand_array(const ArrayRow& row) {
  const ColumnPtr elements = row.elements(0);
  ColumnBuilder pairs({kJsonb});
  for (uint32_t i = 0; i < elements->rows; ++i) {
    pairs.add_text(fmt::format("{{\"n\": {}, \"x\": {}}}", i + 1, json_of(elements->value(i))));
  }
  row.out.add_text(array_from(*pairs.finish()));
}

// The values of an object, which jsonb_each pairs with the keys.
template <TypeKind element>
void values_of_json(const ArrayRow& row) {
  const auto json = row.get<std::string_view>(0);
  if (json.front() != '{') return row.fail(SqlState::kInvalidParameterValue, "cannot call jsonb_each on a non-object");
  add_json_values<element>(row, json);
}

constexpr ArrayFunction kSeries[] = {
    {"jsonb_each", 1, 1, json_to_array<kJsonb>, values_of_json<kJsonb>},
    {"json_each", 1, 1, json_to_array<kJsonb>, values_of_json<kJsonb>},
    {"jsonb_each_text", 1, 1, json_to_array<kText>, values_of_json<kText>},
    {"json_each_text", 1, 1, json_to_array<kText>, values_of_json<kText>},
    {"generate_subscripts", 2, 2, returning<array_and_integer, kArray, kInteger>, all_subscripts},
    {"_pg_expandarray", 1, 1, returning<one_array, kArray, kJsonb>, expand_array},
    {"generate_series", 2, 3, series_type, integer_series},
    {"string_to_array", 2, 3, texts_to_texts, parts_of_text, false},
    {"string_to_table", 2, 3, texts_to_texts, parts_of_text, false},
    {"jsonb_array_elements", 1, 1, json_to_array<kJsonb>, elements_of_json<kJsonb>},
    {"json_array_elements", 1, 1, json_to_array<kJsonb>, elements_of_json<kJsonb>},
    {"jsonb_array_elements_text", 1, 1, json_to_array<kText>, elements_of_json<kText>},
    {"json_array_elements_text", 1, 1, json_to_array<kText>, elements_of_json<kText>},
    {"jsonb_object_keys", 1, 1, json_to_array<kText>, names_of_json},
    {"json_object_keys", 1, 1, json_to_array<kText>, names_of_json},
};

}  // namespace

std::span<const ArrayFunction> series_functions() { return kSeries; }

}  // namespace weir::columnar
