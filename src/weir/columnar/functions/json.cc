// jsonb operators, and casts from and to jsonb.
#include <charconv>
#include <functional>
#include <limits>

#include <fmt/core.h>

#include "weir/base/text.h"
#include "weir/columnar/functions/each.h"
#include "weir/columnar/functions/families.h"
#include "weir/columnar/functions/json_path.h"
#include "weir/columnar/functions/substrings.h"
#include "weir/columnar/json/json_number.h"
#include "weir/columnar/json/json_parts.h"
#include "weir/columnar/json/json_text.h"
#include "weir/columnar/jsonb_index.h"
#include "weir/columnar/row.h"
#include "weir/columnar/time/session_zone.h"

namespace weir::columnar {
namespace {

using enum TypeKind;

// Each step of a path may read the whole value.
constexpr size_t kUnchargedPathStepsMax = 8;

// Appends `found` as jsonb or as text. Returns false for NULL.
template <TypeKind kind>
bool put_json(const std::optional<std::string_view>& found, std::string& out) {
  if (!found || (kind == kText && *found == "null")) return false;
  if constexpr (kind == kText) {
    append_json_characters(out, *found);
  } else {
    out += *found;
  }
  return true;
}

// Caches the last field name in the quoted form in which it appears in jsonb text.
struct QuotedName {
  std::string_view of(std::string_view name) {
    if (quoted_.empty() || name != name_) {
      name_ = name;
      quoted_.clear();
      append_json_string(quoted_, name);
    }
    return quoted_;
  }

 private:
  std::string name_;
  std::string quoted_;
};

template <TypeKind kind>
struct FieldOfJson {
  bool operator()(std::string_view json, std::string_view name, std::string& out) {
    return put_json<kind>(json_field(json, quoted.of(name)), out);
  }
  QuotedName quoted;
};

template <TypeKind kind>
bool element_of_json(std::string_view json, int32_t index, std::string& out) {
  return put_json<kind>(json_element(json, index), out);
}

std::optional<std::string_view> step_into(std::string_view json, const std::string& step) {
  if (json.front() == '{') {
    std::string quoted;
    append_json_string(quoted, step);
    return json_field(json, quoted);
  }
  const std::optional<int64_t> index = json.front() == '[' ? parse_integer<int64_t>(step) : std::nullopt;
  return index ? json_element(json, *index) : std::nullopt;
}

template <TypeKind kind>
struct PartOfJson {
  bool operator()(std::string_view json, std::string_view path, std::string& out, Row& row) {
    const auto* const steps = known.of(path, row);
    if (steps == nullptr) return false;
    std::optional<std::string_view> found = json;
    for (size_t i = 0; i < steps->size() && found && (i < kUnchargedPathStepsMax || row.charge(found->size())); ++i)
      found = step_into(*found, (*steps)[i]);
    return put_json<kind>(found, out);
  }
  CachedPath known;
};

// Follows one path in the rows of a column that has an index.
class IndexedPath {
 public:
  // `steps` is not empty. Without `has_indexes`, it is one field name.
  IndexedPath(const Column& column, std::span<const std::string> steps, bool has_indexes)
      : column_(column),
        steps_(steps),
        has_indexes_(has_indexes),
        quoted_(QuotedName().of(steps.front())),
        lookup_(*column.jsonb_index, quoted_) {}

  std::optional<std::string_view> find(uint32_t row) const {
    if (steps_.size() == 1 && lookup_.contains(row)) return lookup_.find(row, column_.text(row));
    const std::string_view found = scan(row);
    return found.empty() ? std::nullopt : std::optional(found);
  }

 private:
  // Empty if there is no such value.
  [[gnu::noinline]] std::string_view scan(uint32_t row) const {
    const std::string_view json = column_.text(row);
    if (!has_indexes_) return json_field(json, quoted_).value_or("");
    auto found = lookup_.contains(row) ? lookup_.find(row, json) : step_into(json, steps_.front());
    for (size_t i = 1; i < steps_.size() && found; ++i) found = step_into(*found, steps_[i]);
    return found.value_or("");
  }

  const Column& column_;
  std::span<const std::string> steps_;
  bool has_indexes_;
  std::string quoted_;  // the first step
  JsonbIndex::Lookup lookup_;
};

template <TypeKind kind>
void read_indexed_path(Frame& frame, std::span<const std::string> steps, bool has_indexes) {
  const IndexedPath path(frame.arguments[0].column(), steps, has_indexes);
  const auto find = [&](uint32_t row) { return path.find(row); };
  if (kind == kJsonb) return write_substrings(frame, find);
  write_substrings(frame, find, [](std::string_view value) -> std::optional<std::string_view> {
    if (value.front() == 'n') return std::nullopt;
    return value.front() == '"' ? std::string_view(value.data() + 1, value.size() - 2) : value;
  });
  if (!frame.result.heap.contains('\\')) return;
  // A string with escapes is not a part of the input.
  frame.result.heap.clear();
  write_varlen_results(frame, [&](uint32_t row, std::string& out) { put_json<kind>(path.find(row), out); });
}

bool can_use_jsonb_index(const Frame& frame) {
  return frame.arguments[0].column().jsonb_index != nullptr && frame.arguments[1].is_constant() && is_input_within_limit(frame);
}

template <TypeKind kind>
void read_json_field(Frame& frame) {
  if (!can_use_jsonb_index(frame)) return each_with<FieldOfJson<kind>>(frame);
  const std::string name(frame.arguments[1].get<std::string_view>(0));
  read_indexed_path<kind>(frame, {&name, 1}, false);
}

template <TypeKind kind>
void read_json_part(Frame& frame) {
  const auto path = can_use_jsonb_index(frame) ? read_json_path(frame.arguments[1].get<std::string_view>(0)) : std::nullopt;
  if (!path || path->empty() || path->size() > kUnchargedPathStepsMax) return each_with<PartOfJson<kind>>(frame);
  read_indexed_path<kind>(frame, *path, true);
}

struct HasName {
  bool operator()(std::string_view json, std::string_view name) { return json_has_name(json, quoted.of(name)); }
  QuotedName quoted;
};

// Stored plans rely on containment being planned as if it could not fail, although it has a work limit.
bool contains_json(std::string_view whole, std::string_view part, Row& row) {
  RowWork work;
  const bool contains = json_contains(whole, part, work);
  if (work.is_stopped()) row.fail_for_work();
  return contains;
}
bool is_contained(std::string_view part, std::string_view whole, Row& row) { return contains_json(whole, part, row); }
template <bool wanted>
bool equal_json(std::string_view a, std::string_view b) {
  return json_equal(a, b) == wanted;
}

// Uses the same order as ORDER BY.
template <typename Compare>
bool compare_json(std::string_view a, std::string_view b) {
  std::string left;
  std::string right;
  append_ordered_text(left, a, {kJsonb});
  append_ordered_text(right, b, {kJsonb});
  return Compare()(left, right);
}

void type_of_json(std::string_view json, std::string& out) { out += json_type(json); }

int32_t length_of_json(std::string_view json, Row& row) {
  if (json.front() != '[')
    row.fail(SqlState::kInvalidParameterValue,
             fmt::format("cannot get array length of a {}", is_json_scalar(json) ? "scalar" : "non-array"));
  return row.failed() ? 0 : static_cast<int32_t>(json_item_count(json));
}

void json_from_text(std::string_view text, std::string& out, Row& row) {
  const auto json = jsonb_text(text);
  if (!json && is_json_too_deep(text)) return row.fail(SqlState::kStatementTooComplex, json_depth_message());
  if (!json) return row.fail(SqlState::kInvalidTextRepresentation, "invalid input syntax for type json");
  out += *json;
}
void same_text(Frame& frame) {
  frame.result.ends = frame.arguments[0].column().ends;
  frame.result.heap = frame.arguments[0].column().heap;
}

void reject_json_cast(std::string_view json, TypeKind to, Row& row) {
  const std::string_view type = json_type(json) == "number" ? "numeric" : json_type(json);
  row.fail(SqlState::kInvalidParameterValue, fmt::format("cannot cast jsonb {} to type {}", type, name_of({to})));
}

bool json_to_boolean(std::string_view json, Row& row) {
  if (json_type(json) != "boolean") reject_json_cast(json, kBoolean, row);
  return json == "true";
}

template <TypeKind kind>
Numeric json_to_number(std::string_view json, Row& row) {
  if (json_type(json) != "number") {
    reject_json_cast(json, kind, row);
    return {};
  }
  auto number = parse_numeric(json);
  // The first decimal place decides how an integer is rounded.
  if (!number && kind != kNumeric && TimeZoneScope::current().has_wide_json_numbers)
    number = truncate_json_number(split_json_number(json), 1);
  if (!number) row.fail(SqlState::kNumericValueOutOfRange, "value overflows numeric format");
  return number.value_or(Numeric{});
}

template <typename T, TypeKind kind>
T json_to_integer(std::string_view json, Row& row) {
  const Numeric number = json_to_number<kind>(json, row);
  const auto whole = round_to(number, 0);
  const bool fits = whole && whole->units() >= std::numeric_limits<T>::min() && whole->units() <= std::numeric_limits<T>::max();
  if (!fits) row.fail(SqlState::kNumericValueOutOfRange, fmt::format("{} out of range", name_of({kind})));
  return fits ? static_cast<T>(whole->low) : T{0};
}

template <typename Float, TypeKind kind>
double json_to_float(std::string_view json, Row& row) {
  if (json_type(json) != "number" || !TimeZoneScope::current().has_wide_json_numbers) {
    const Numeric number = json_to_number<kind>(json, row);
    return kind == kFloat4 ? nearest_real(number) : to_double(number);
  }
  Float value = 0;
  if (std::from_chars(json.data(), json.data() + json.size(), value).ec != std::errc())
    row.fail(SqlState::kNumericValueOutOfRange, fmt::format("\"{}\" is out of range for type {}", json, name_of({kind})));
  return value == 0 ? 0 : double{value};  // jsonb has no negative zero
}

constexpr Function kJson[] = {
    {"->", {kJsonb, kText}, kJsonb, read_json_field<kJsonb>, false},
    {"->", {kJsonb, kInteger}, kJsonb, each<element_of_json<kJsonb>>, false},
    {"->>", {kJsonb, kText}, kText, read_json_field<kText>, false},
    {"->>", {kJsonb, kInteger}, kText, each<element_of_json<kText>>, false},
    {"#>", {kJsonb, kText}, kJsonb, read_json_part<kJsonb>, true, true, true},
    {"#>>", {kJsonb, kText}, kText, read_json_part<kText>, true, true, true},
    {"?", {kJsonb, kText}, kBoolean, each_with<HasName>, false},
    {"@>", {kJsonb, kJsonb}, kBoolean, each<contains_json>},
    {"<@", {kJsonb, kJsonb}, kBoolean, each<is_contained>},
    {"jsonb_exists", {kJsonb, kText}, kBoolean, each_with<HasName>, false},
    {"jsonb_contains", {kJsonb, kJsonb}, kBoolean, each<contains_json>},
    {"jsonb_contained", {kJsonb, kJsonb}, kBoolean, each<is_contained>},
    {"=", {kJsonb, kJsonb}, kBoolean, each<equal_json<true>>, false},
    {"<>", {kJsonb, kJsonb}, kBoolean, each<equal_json<false>>, false},
    {"<", {kJsonb, kJsonb}, kBoolean, each<compare_json<std::less<>>>, false},
    {"<=", {kJsonb, kJsonb}, kBoolean, each<compare_json<std::less_equal<>>>, false},
    {">", {kJsonb, kJsonb}, kBoolean, each<compare_json<std::greater<>>>, false},
    {">=", {kJsonb, kJsonb}, kBoolean, each<compare_json<std::greater_equal<>>>, false},
    {"jsonb_typeof", {kJsonb}, kText, each<type_of_json>, false},
    {"json_typeof", {kJsonb}, kText, each<type_of_json>, false},
    {"jsonb_array_length", {kJsonb}, kInteger, each<length_of_json>},
    {"json_array_length", {kJsonb}, kInteger, each<length_of_json>},
    {kCast, {kText}, kJsonb, each<json_from_text>},
    {kCast, {kJsonb}, kText, same_text, false},
    {kCast, {kJsonb}, kBoolean, each<json_to_boolean>},
    {kCast, {kJsonb}, kNumeric, with_typmod<each<json_to_number<kNumeric>>>},
    {kCast, {kJsonb}, kSmallint, each<json_to_integer<int16_t, kSmallint>>},
    {kCast, {kJsonb}, kInteger, each<json_to_integer<int32_t, kInteger>>},
    {kCast, {kJsonb}, kBigint, each<json_to_integer<int64_t, kBigint>>},
    {kCast, {kJsonb}, kFloat4, each<json_to_float<float, kFloat4>>},
    {kCast, {kJsonb}, kFloat8, each<json_to_float<double, kFloat8>>},
};

}  // namespace

std::span<const Function> json_functions() { return kJson; }

}  // namespace weir::columnar
