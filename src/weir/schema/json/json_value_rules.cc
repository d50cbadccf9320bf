// Compares the reader's keywords that have no subschemas: listed values, bounds, "multipleOf", patterns and formats.
#include <algorithm>
#include <charconv>
#include <cmath>
#include <limits>

#include <fmt/core.h>

#include "weir/base/extended_precision.h"
#include "weir/base/utf8.h"
#include "weir/schema/json/json_comparison.h"

namespace weir::schema {
namespace {

using codec::JsonValue;

struct JsonBound {
  unsigned type;
  std::string_view name;
  std::string_view exclusive_name;
  int sign;  // -1 for a lower bound
};
constexpr JsonBound kJsonBounds[] = {
    {kJsonNumber, "minimum", "exclusiveMinimum", -1},
    {kJsonNumber, "maximum", "exclusiveMaximum", 1},
    {kJsonString, "minLength", "", -1},
    {kJsonString, "maxLength", "", 1},
    {kJsonArray, "minItems", "", -1},
    {kJsonArray, "maxItems", "", 1},
    {kJsonObject, "minProperties", "", -1},
    {kJsonObject, "maxProperties", "", 1},
};

// A bound as an upper bound, and whether it is inclusive: a smaller pair is stricter.
using JsonLimit = std::pair<long double, bool>;

// What the bounds of the value's type restrict.
long double json_measure_of(const JsonValue& value) {
  if (value.kind == JsonValue::Kind::kNumber) return json_number_or(&value, 0);
  const auto characters = std::ranges::count_if(value.text, [](char c) { return !is_utf8_continuation(c); });
  return static_cast<long double>(static_cast<size_t>(characters) + value.items.size() + value.fields.size());
}

// The digits of a number's magnitude without final zeros, and their power of ten. Nullopt if either is too long.
std::optional<std::pair<uint64_t, int64_t>> json_decimal_of(std::string_view text) {
  const size_t end = std::min(text.find_first_of("eE"), text.size());
  int32_t given = 0;
  if (end < text.size()) {
    const std::string_view power = text.substr(end + (text[end + 1] == '+' ? 2 : 1));
    if (std::from_chars(power.data(), power.data() + power.size(), given).ec != std::errc()) return std::nullopt;
  }
  int64_t exponent = given - static_cast<int64_t>(text.contains('.') ? end - text.find('.') - 1 : 0);
  std::string digits(text.substr(0, end));
  std::erase_if(digits, [](char c) { return c == '-' || c == '.'; });
  for (; digits.size() > 1 && digits.back() == '0'; digits.pop_back()) ++exponent;
  uint64_t number = 0;
  if (std::from_chars(digits.data(), digits.data() + digits.size(), number).ec != std::errc()) return std::nullopt;
  return std::pair(number, exponent);
}

// Exact, because 0.3 is not a multiple of 0.1 in binary.
bool is_json_multiple(std::string_view number, std::string_view factor) {
  constexpr int64_t kPrimeFactorsMax = 64;
  const auto dividend = json_decimal_of(number), divisor = json_decimal_of(factor);
  if (!dividend || !divisor || divisor->first == 0) return number == factor;
  if (dividend->second < divisor->second) return dividend->first == 0;
  unsigned __int128 rest = dividend->first % divisor->first;
  for (int64_t i = std::min(dividend->second - divisor->second, kPrimeFactorsMax); i > 0; --i) rest = rest * 10 % divisor->first;
  return rest == 0;
}

class JsonValueRules {
 public:
  JsonValueRules(JsonComparison& comparison, JsonNode reader, const JsonSet& written)
      : comparison_(comparison), nodes_(comparison.nodes), reader_(reader), written_(written) {}

  void run() {
    if (written_.types == kJsonNull) return;  // the reader's types include it
    if (const JsonNode list = nodes_.keyword(reader_, "enum")) compare_list("enum", list->items);
    if (const JsonNode value = nodes_.keyword(reader_, "const")) compare_list("const", {value, 1});
    for (const JsonBound& bound : kJsonBounds) {
      if (allows(bound.type) && nodes_.has_any(reader_, {bound.name, bound.exclusive_name})) compare_bound(bound);
    }
    if (const JsonNode factor = nodes_.keyword(reader_, "multipleOf"); factor != nullptr && allows(kJsonNumber))
      compare_factor(factor->text);
    if (is_changed("format")) comparison_.cannot_compare("format");
    if (!allows(kJsonString)) return;
    for (const std::string_view name : {"contentEncoding", "contentMediaType"}) {
      if (is_changed(name)) comparison_.cannot_compare(name);
    }
    const JsonNode pattern = nodes_.keyword(reader_, "pattern");
    const auto matches = [&](JsonNode value) { return comparison_.patterns.matches(pattern->text, value->text).value_or(false); };
    if (is_changed("pattern") && !holds_for_listed(kJsonString, matches)) comparison_.cannot_compare("pattern");
  }

 private:
  bool allows(unsigned type) const { return (written_.types & type) != 0; }
  bool has_only_integers() const { return (written_.types & kJsonNumber) == kJsonInteger; }
  bool is_changed(std::string_view name) {
    return nodes_.keyword(reader_, name) != nullptr && !comparison_.has_same(name, reader_, written_);
  }

  // Whether the writer lists its values, and those of this type pass `test`.
  template <typename Test>
  bool holds_for_listed(unsigned type, const Test& test) {
    const auto values = nodes_.listed_values(written_);
    return values && std::ranges::all_of(*values, [&](JsonNode value) {
             return (json_types_of_value(*value) & type) == 0 || (nodes_.spend_bytes(value->text.size()) && test(value));
           });
  }

  void compare_list(std::string_view name, std::span<const JsonValue> list) {
    const auto values = nodes_.listed_values(written_);
    if (!values) return comparison_.report(fmt::format("the reader has {}, but the writer allows other values", name));
    std::set<std::string> allowed;
    for (const JsonValue& value : list) allowed.insert(nodes_.text_of(value));
    for (const JsonNode value : *values) {
      if (const std::string text = nodes_.text_of(*value); !allowed.contains(text))
        comparison_.report(fmt::format("the reader's {} lacks the value {}", name, text));
    }
  }

  JsonLimit limit_of(JsonNode schema, const JsonBound& bound) {
    JsonLimit limit{bound.sign < 0 && bound.type != kJsonNumber ? 0 : std::numeric_limits<long double>::infinity(), true};
    const JsonNode exclusive = nodes_.keyword(schema, bound.exclusive_name);
    for (const JsonNode value : {nodes_.keyword(schema, bound.name), exclusive}) {
      if (value == nullptr || value->kind != JsonValue::Kind::kNumber) continue;
      const bool is_exclusive = value == exclusive || (exclusive != nullptr && exclusive->flag);
      limit = std::min(limit, JsonLimit(json_number_or(value, 0) * bound.sign, !is_exclusive));
    }
    return limit;
  }

  void compare_bound(const JsonBound& bound) {
    const JsonLimit read = limit_of(reader_, bound);
    JsonLimit limit = limit_of(nullptr, bound);
    for (const JsonNode part : written_.parts) limit = std::min(limit, limit_of(part, bound));
    if (bound.type == kJsonNumber && has_only_integers())
      limit = std::min(
          limit, JsonLimit(limit.second ? std::floor(limit.first) : to_extended_precision(std::ceil(limit.first) - 1), true));
    const auto is_within = [&](JsonNode value) { return read >= JsonLimit(json_measure_of(*value) * bound.sign, true); };
    if (read < limit && !holds_for_listed(bound.type, is_within))
      comparison_.report(fmt::format("the reader's {} is stricter than the writer's", bound.name));
  }

  void compare_factor(std::string_view factor) {
    const auto is_multiple = [&](JsonNode value) {
      return nodes_.spend_bytes(factor.size()) && is_json_multiple(value->text, factor);
    };
    if (has_only_integers() && is_json_multiple("1", factor)) return;
    if (std::ranges::none_of(nodes_.keyword_values(written_, "multipleOf"), is_multiple) &&
        !holds_for_listed(kJsonNumber, is_multiple))
      comparison_.report("the reader's multipleOf is stricter than the writer's");
  }

  JsonComparison& comparison_;
  JsonNodes& nodes_;
  JsonNode reader_;
  const JsonSet& written_;
};

}  // namespace

long double json_number_or(JsonNode value, long double missing) {
  if (value != nullptr) std::from_chars(value->text.data(), value->text.data() + value->text.size(), missing);
  return to_extended_precision(missing);
}

void compare_json_values(JsonComparison& comparison, JsonNode reader, const JsonSet& written) {
  JsonValueRules(comparison, reader, written).run();
}

}  // namespace weir::schema
