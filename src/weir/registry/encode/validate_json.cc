// Validates a value against a JSON Schema. docs/decoding.md lists the keywords that are not checked.
#include <algorithm>
#include <cmath>
#include <set>

#include <fmt/format.h>

#include "weir/base/utf8.h"
#include "weir/registry/encode/encode.h"
#include "weir/registry/encode/json_scalars.h"
#include "weir/schema/json/json_nodes.h"
#include "weir/schema/json/json_patterns.h"
#include "weir/schema/limits.h"
#include "weir/schema/value_text.h"

namespace weir::registry {
namespace {

long double json_magnitude(const codec::JsonValue& json) {
  if (json.whole) return static_cast<long double>(*json.whole);
  return number_of_text<double>(json.text).value_or(NAN);
}

bool has_json_type(const codec::JsonValue& json, const codec::JsonValue& type) {
  if (type.kind == JsonForm::kArray)
    return std::ranges::any_of(type.items, [&](const codec::JsonValue& one) { return has_json_type(json, one); });
  if (type.text == "integer") return json.kind == JsonForm::kNumber && std::trunc(json_magnitude(json)) == json_magnitude(json);
  return type.text == schema::kJsonTypeNames[static_cast<size_t>(json.kind)];
}

// True if `keyword` is not a bound for this type of value.
bool is_within_json_bound(std::string_view keyword, long double bound, const codec::JsonValue& json) {
  if (json.kind == JsonForm::kNumber) {
    const long double number = json_magnitude(json);
    if (keyword == "minimum") return number >= bound;
    if (keyword == "maximum") return number <= bound;
    if (keyword == "exclusiveMinimum") return number > bound;
    if (keyword == "exclusiveMaximum") return number < bound;
    return keyword != "multipleOf" || std::abs(std::remainder(number, bound)) <= std::abs(number) * 1e-15L;
  }
  const std::string unit = json.kind == JsonForm::kText ? "Length" : json.kind == JsonForm::kArray ? "Items" : "Properties";
  if (json.is_null() || json.kind == JsonForm::kBool || (keyword != "min" + unit && keyword != "max" + unit)) return true;
  const auto characters = std::ranges::count_if(json.text, [](char c) { return !is_utf8_continuation(c); });
  const auto size = static_cast<long double>(characters + std::ssize(json.items) + std::ssize(json.fields));
  return keyword.starts_with("min") ? size >= bound : size <= bound;
}

class JsonValidator {
 public:
  explicit JsonValidator(const schema::JsonSchema& schema) : schema_(schema) {}

  bool is_exhausted() { return !work_.spend(1); }

  Result<void> check(schema::JsonNode rule, const codec::JsonValue& json, const ValuePath& path) {
    if (rule == nullptr) return {};
    if (depth_ > schema::kJsonDepthMax) work_.spend(schema::kComparisonStepsMax);
    work_.spend(path.depth + rule->fields.size() + json.items.size() + json.fields.size());
    if (!work_.spend_bytes(json.text.size()) || is_exhausted()) return {};
    if (schema::is_false_schema(rule)) return path.error("is not allowed");
    ++depth_;
    const Result<void> result = keywords(*rule, json, path);
    --depth_;
    return result;
  }

 private:
  Result<void> keywords(const codec::JsonValue& rule, const codec::JsonValue& json, const ValuePath& path) {
    if (const auto target = schema_.targets.find(&rule); target != schema_.targets.end())
      WEIR_CHECK(check(target->second, json, path));
    if (schema_.only_references.contains(&rule)) return {};
    for (const auto& [keyword, argument] : rule.fields) {
      if (!work_.spend(argument.items.size() * (1 + json.fields.size() / 16))) return {};
      if (!satisfies(keyword, argument, json, path))
        return path.error(fmt::format("does not satisfy \"{}\": {}", keyword, canonical(argument)));
      if (keyword == "if") WEIR_CHECK(check(rule.field(check(&argument, json, path) ? "then" : "else"), json, path));
      for (const codec::JsonValue& item : argument.items) {
        if (keyword == "allOf") WEIR_CHECK(check(&item, json, path));
        if (keyword == "required" && json.kind == JsonForm::kObject && json.field(item.text) == nullptr)
          return path.field(item.text).error("is required");
      }
    }
    for (const codec::JsonField& field : json.fields) WEIR_CHECK(property(rule, field, path.field(field.name)));
    const schema::JsonNode items = rule.field("items");
    const bool is_tuple = items != nullptr && items->kind == JsonForm::kArray;
    const schema::JsonNode first = is_tuple ? items : rule.field("prefixItems");
    const schema::JsonNode rest = is_tuple ? rule.field("additionalItems") : items;
    for (size_t i = 0; i < json.items.size(); ++i)
      WEIR_CHECK(check(first != nullptr && i < first->items.size() ? &first->items[i] : rest, json.items[i], path.item(i)));
    return {};
  }

  bool satisfies(std::string_view keyword, const codec::JsonValue& argument, const codec::JsonValue& json,
                 const ValuePath& path) {
    const auto accepts = [&](const codec::JsonValue& rule) { return check(&rule, json, path).has_value(); };
    const auto equals = [&](const codec::JsonValue& other) { return canonical(other) == canonical(json); };
    if (keyword == "type") return has_json_type(json, argument);
    if (keyword == "const") return equals(argument);
    if (keyword == "enum") return std::ranges::any_of(argument.items, equals);
    if (keyword == "not") return !accepts(argument);
    if (keyword == "anyOf") return std::ranges::any_of(argument.items, accepts);
    if (keyword == "oneOf") return std::ranges::count_if(argument.items, accepts) == 1;
    if (keyword == "pattern") return json.kind != JsonForm::kText || patterns_.matches(argument.text, json.text).value_or(true);
    if (keyword == "uniqueItems" && argument.flag) {
      std::set<std::string> seen;
      return std::ranges::all_of(json.items, [&](const codec::JsonValue& item) { return seen.insert(canonical(item)).second; });
    }
    return argument.kind != JsonForm::kNumber || is_within_json_bound(keyword, json_magnitude(argument), json);
  }

  Result<void> property(const codec::JsonValue& rule, const codec::JsonField& field, const ValuePath& path) {
    if (!work_.spend(rule.fields.size() / 16)) return {};
    const schema::JsonNode properties = rule.field("properties");
    if (properties != nullptr) work_.spend(properties->fields.size() / 16);
    const schema::JsonNode declared = properties != nullptr ? properties->field(field.name) : nullptr;
    bool is_additional = declared == nullptr;
    if (const schema::JsonNode patterns = rule.field("patternProperties")) {
      for (const codec::JsonField& pattern : patterns->fields) {
        const std::optional<bool> matches = patterns_.matches(pattern.name, field.name);
        if (matches.value_or(true)) is_additional = false;
        if (matches.value_or(false)) WEIR_CHECK(check(&pattern.value, field.value, path));
      }
    }
    return check(is_additional ? rule.field("additionalProperties") : declared, field.value, path);
  }

  // A text that equal values share.
  std::string canonical(const codec::JsonValue& json) {
    if (is_exhausted()) return "";
    std::string text = schema::sorted_json(json);
    if (json.kind == JsonForm::kNumber && !json.whole) text = fmt::format("{}", static_cast<double>(json_magnitude(json)));
    work_.spend_bytes(text.size());
    return text;
  }

  const schema::JsonSchema& schema_;
  schema::Reasons work_;
  schema::JsonPatterns patterns_{work_};
  size_t depth_ = 0;
};

}  // namespace

Result<void> validate_json(const schema::JsonSchema& schema, const codec::JsonValue& json) {
  JsonValidator validator(schema);
  const Result<void> result = validator.check(schema.documents.front().get(), json, {});
  if (validator.is_exhausted()) return schema::invalid("the value is too complex to validate");
  return result;
}

}  // namespace weir::registry
