#include "weir/columnar/json/json_parts.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/columnar/json/json_number.h"
#include "weir/columnar/json/json_scan.h"
#include "weir/columnar/json/json_text.h"
#include "weir/columnar/time/session_zone.h"

namespace weir::columnar {

namespace {

// The offset after the closing quote of the string that starts at `at`.
size_t end_of_string(std::string_view json, size_t at) {
  detail::StringScanner scanner;
  for (++at; at < json.size(); at += json[at] == '\\' ? 2 : 1) {
    at = static_cast<size_t>(scanner.find_special(json.data() + at, json.data() + json.size()) - json.data());
    if (at == json.size() || json[at] == '"') break;
  }
  return at + 1;
}

// The first number that a numeric cannot hold; only such a number has kept its exponent. Empty if there is none.
std::string_view first_wide_number(std::string_view json) {
  const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
  for (size_t at = 0; at < json.size();) {
    if (json[at] != '-' && !is_digit(json[at])) {
      at = json[at] == '"' ? end_of_string(json, at) : at + 1;
      continue;
    }
    const size_t begin = at;
    while (++at < json.size() && (is_digit(json[at]) || json[at] == '.')) continue;
    const bool has_exponent = at < json.size() && (json[at] == 'e' || json[at] == 'E');
    if (has_exponent) at = std::min(json.find_first_of(",]}", at), json.size());
    const std::string_view number = json.substr(begin, at - begin);
    if (has_exponent || (number.size() > kNumericDigitsMax && !parse_numeric(number))) return number;
  }
  return {};
}

// One spelling for each value, which is that of a numeric if possible.
std::string with_uniform_wide_numbers(std::string_view json) {
  std::string uniform;
  for (std::string_view wide; !(wide = first_wide_number(json)).empty();) {
    const auto begin = static_cast<size_t>(wide.data() - json.data());
    const JsonNumber number = split_json_number(wide);
    const std::string text = fmt::format("{}0.{}e{}", number.sign < 0 ? "-" : "", number.digits, number.exponent);
    const std::optional<Numeric> narrow = parse_numeric(text);
    uniform.append(json.substr(0, begin)).append(narrow ? text_of(*narrow) : text);
    json.remove_prefix(begin + wide.size());
  }
  return uniform.append(json);
}

constexpr uint64_t kJsonComparisonUnits = 60;
constexpr uint64_t kJsonFieldByteUnits = 3;

bool contains_element(std::string_view array, std::string_view part, RowWork& work) {
  for (JsonItems items(array); items.next();) {
    const std::string_view item = items.value();
    if (!work.charge(kJsonComparisonUnits + item.size() + (is_json_scalar(part) ? part.size() : 0))) return false;
    const bool is_found =
        is_json_scalar(part) ? json_equal(item, part) : item.front() == part.front() && json_contains(item, part, work);
    if (is_found) return true;
  }
  return false;
}

}  // namespace

size_t detail::end_of_value(std::string_view json) {
  size_t depth = 0;
  for (size_t at = 0; at < json.size();) {
    switch (json[at]) {
      case '"':
        at = end_of_string(json, at);
        if (depth == 0) return at;
        continue;
      case '{':
      case '[': ++depth; break;
      case '}':
      case ']':
        if (depth == 0) return at;  // closes the enclosing container
        if (--depth == 0) return at + 1;
        break;
      case ',':
        if (depth == 0) return at;
        break;
      default: break;
    }
    ++at;
  }
  return json.size();
}

std::string_view json_type(std::string_view json) {
  switch (json.front()) {
    case '{': return "object";
    case '[': return "array";
    case '"': return "string";
    case 't':
    case 'f': return "boolean";
    case 'n': return "null";
    default: return "number";
  }
}

std::string_view JsonItems::take_value() {
  const size_t end = detail::end_of_value(rest_);
  const std::string_view value = rest_.substr(0, end);
  rest_.remove_prefix(end);
  return value;
}

bool JsonItems::next() {
  constexpr std::string_view kBetween = ", ", kAfterName = ": ";
  if (rest_.starts_with(kBetween)) rest_.remove_prefix(kBetween.size());
  if (rest_.size() <= 1) return false;  // the closing bracket
  if (is_object_) {
    name_ = take_value();
    rest_.remove_prefix(kAfterName.size());
  }
  value_ = take_value();
  return true;
}

int64_t json_item_count(std::string_view json) {
  int64_t count = 0;
  for (JsonItems items(json); items.next();) ++count;
  return count;
}

std::optional<std::string_view> json_field(std::string_view json, std::string_view name) {
  if (json.front() != '{') return std::nullopt;
  for (JsonItems fields(json); fields.next();) {
    if (fields.name() == name) return fields.value();
  }
  return std::nullopt;
}

std::optional<std::string_view> json_element(std::string_view json, int64_t index) {
  if (json.front() == '{') return std::nullopt;
  if (is_json_scalar(json)) return index == 0 || index == -1 ? std::optional(json) : std::nullopt;
  if (index < 0) index += json_item_count(json);
  if (index < 0) return std::nullopt;
  for (JsonItems items(json); items.next(); --index) {
    if (index == 0) return items.value();
  }
  return std::nullopt;
}

void append_json_characters(std::string& out, std::string_view json) {
  if (json.front() != '"')
    out += json;
  else
    append_unescaped(out, json.substr(1, json.size() - 2));
}

bool json_equal(std::string_view a, std::string_view b) {
  if (a == b) return true;
  const bool has_fraction = a.find('.') != std::string_view::npos || b.find('.') != std::string_view::npos;
  const bool has_other_forms = has_fraction || (compares_json_by_value() && (has_wide_json_number(a) || has_wide_json_number(b)));
  return has_other_forms && normalized_json_text(a) == normalized_json_text(b);
}

bool has_wide_json_number(std::string_view json) { return !first_wide_number(json).empty(); }

std::string normalized_json_text(std::string_view json) {
  std::string uniform;
  if (compares_json_by_value() && has_wide_json_number(json)) json = uniform = with_uniform_wide_numbers(json);
  std::string key;
  key.reserve(json.size());
  for (size_t at = 0; at < json.size();) {
    if (json[at] == '"') {
      const size_t end = end_of_string(json, at);
      key += json.substr(at, end - at);
      at = end;
    } else if (json[at] == '.') {
      const size_t end = std::min(json.find_first_not_of("0123456789", at + 1), json.size());
      const std::string_view digits = json.substr(at, end - at);
      const size_t last = digits.find_last_not_of('0');
      if (last != 0) key += digits.substr(0, last + 1);
      at = end;
    } else {
      key += json[at++];
    }
  }
  return key;
}

bool json_has_name(std::string_view json, std::string_view name) {
  if (is_json_scalar(json)) return json == name;
  for (JsonItems items(json); items.next();) {
    if ((json.front() == '{' ? items.name() : items.value()) == name) return true;
  }
  return false;
}

// The recursion depth is bounded by the nesting of `part`.
bool json_contains(std::string_view whole, std::string_view part, RowWork& work) {
  if (is_json_scalar(part)) return whole.front() == '[' ? contains_element(whole, part, work) : json_equal(whole, part);
  if (whole.front() != part.front()) return false;
  for (JsonItems wanted(part); wanted.next();) {
    if (!work.charge(wanted.name().size() + wanted.value().size())) return false;
    if (part.front() == '[') {
      if (!contains_element(whole, wanted.value(), work)) return false;
      continue;
    }
    const auto field = json_field(whole, wanted.name());
    if (field && !work.charge(static_cast<size_t>(field->data() + field->size() - whole.data()) * kJsonFieldByteUnits))
      return false;
    if (!field || is_json_scalar(*field) != is_json_scalar(wanted.value()) || !json_contains(*field, wanted.value(), work))
      return false;
  }
  return true;
}

}  // namespace weir::columnar
