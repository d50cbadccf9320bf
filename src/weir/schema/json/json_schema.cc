// Validates a JSON Schema and resolves each "$ref". Nothing is downloaded.
#include "weir/schema/json/json_schema.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/base/parse_prefix.h"
#include "weir/codec/nested_json.h"
#include "weir/codec/percent.h"
#include "weir/schema/expanded_size.h"
#include "weir/schema/json/json_resources.h"
#include "weir/schema/limits.h"
#include "weir/schema/value_text.h"

namespace weir::schema {
namespace {

using codec::JsonValue;
using Holds = JsonKeyword::Holds;

constexpr JsonKeyword kJsonKeywords[] = {
    {"$ref", Holds::kValue},
    {"type", Holds::kValue},
    {"enum", Holds::kValue},
    {"const", Holds::kValue},
    {"required", Holds::kValue},
    {"uniqueItems", Holds::kValue},
    {"exclusiveMinimum", Holds::kValue},  // a boolean in draft 4
    {"exclusiveMaximum", Holds::kValue},
    {"minimum", Holds::kNumber},
    {"maximum", Holds::kNumber},
    {"minLength", Holds::kNumber},
    {"maxLength", Holds::kNumber},
    {"minItems", Holds::kNumber},
    {"maxItems", Holds::kNumber},
    {"minProperties", Holds::kNumber},
    {"maxProperties", Holds::kNumber},
    {"properties", Holds::kNamedSchemas},
    {"additionalProperties", Holds::kSchemas},
    {"items", Holds::kSchemas},
    {"oneOf", Holds::kSchemas},
    {"anyOf", Holds::kSchemas},
    {"allOf", Holds::kSchemas},
    {"not", Holds::kSchemas},
    {"if", Holds::kSchemas},
    {"then", Holds::kSchemas},
    {"else", Holds::kSchemas},
    {"contains", Holds::kSchemas},
    {"prefixItems", Holds::kSchemas},
    {"additionalItems", Holds::kSchemas},
    {"unevaluatedItems", Holds::kSchemas},
    {"unevaluatedProperties", Holds::kSchemas},
    {"propertyNames", Holds::kSchemas},
    {"patternProperties", Holds::kNamedSchemas},
    {"dependentSchemas", Holds::kNamedSchemas},
    {"dependencies", Holds::kNamedSchemas},  // or arrays of names
    {"dependentRequired", Holds::kValue},
    {"multipleOf", Holds::kNumber},
    {"minContains", Holds::kNumber},
    {"maxContains", Holds::kNumber},
    {"pattern", Holds::kValue},
    {"format", Holds::kValue},
    {"contentEncoding", Holds::kValue},
    {"contentMediaType", Holds::kValue},
    {"$dynamicRef", Holds::kValue},
    {"$recursiveRef", Holds::kValue},
};

// One segment of a JSON pointer in a URI fragment, without its escapes.
std::string unescape_pointer_segment(std::string_view text) {
  std::string name;
  for (size_t i = 0; i < text.size(); ++i) {
    const std::string_view next = text.substr(i + 1, 2);
    if (const auto byte = text[i] == '%' ? codec::percent_decoded(text.substr(i, 3)) : std::nullopt) {
      name += *byte;
      i += 2;
    } else if (text[i] == '~' && (next.starts_with('0') || next.starts_with('1'))) {
      name += text[++i] == '0' ? '~' : '/';
    } else {
      name += text[i];
    }
  }
  return name;
}

Result<void> check_json_keyword(std::string_view name, const JsonValue& value, Holds holds) {
  const bool is_array = value.kind == JsonValue::Kind::kArray;
  const auto is_text = [](const JsonValue& item) { return item.kind == JsonValue::Kind::kText; };
  const auto is_type = [](const JsonValue& item) { return json_type_bits(item.text) != 0; };
  std::string_view expected;
  if (holds == Holds::kNumber && value.kind != JsonValue::Kind::kNumber) expected = "a number";
  if (holds == Holds::kNamedSchemas && value.kind != JsonValue::Kind::kObject) expected = "an object";
  if (name.starts_with("exclusive") && value.kind != JsonValue::Kind::kNumber && value.kind != JsonValue::Kind::kBool)
    expected = "a number";
  if ((name == "enum" || name.ends_with("Of")) && holds != Holds::kNumber && !is_array) expected = "an array";
  if (name == "additionalProperties" && is_array) expected = "an object or a boolean";
  if (name == "required" && !(is_array && std::ranges::all_of(value.items, is_text))) expected = "an array of strings";
  if (name == "$ref" && !is_text(value)) expected = "a string";
  if (name == "type" && !(is_array ? std::ranges::all_of(value.items, is_type) : is_type(value))) {
    expected = "null, boolean, integer, number, string, array or object, or an array of these";
  }
  if (expected.empty()) return {};
  return invalid(fmt::format("\"{}\" must be {}", name, expected));
}

class JsonSchemaParser {
 public:
  Result<JsonSchema> run(std::string_view text, std::span<const Reference> references) {
    WEIR_CHECK(add_document("", text));
    for (const Reference& reference : references) {
      const Result<void> added = add_document(reference.name, reference.text);
      if (!added) return fail(added.error().within(fmt::format("reference \"{}\"", reference.name)));
    }
    while (!unresolved_.empty()) {
      const auto [schema, base] = unresolved_.back();
      unresolved_.pop_back();
      WEIR_CHECK(resolve(*schema, base));
    }
    result_.expanded_bytes = size_.bytes();
    return std::move(result_);
  }

 private:
  Result<void> add_document(std::string_view name, std::string_view text) {
    WEIR_CHECK(size_.add_json(text));
    WEIR_TRY(JsonValue json, codec::parse_nested_json(text, kJsonDepthMax));
    const JsonValue* root = result_.documents.emplace_back(std::make_unique<JsonValue>(std::move(json))).get();
    resources_.add_document(name, root);
    return visit(*root, root);
  }

  // Records the names of a schema, and returns its own base.
  const JsonValue* identify(const JsonValue& schema, const JsonValue* base) {
    const JsonValue* const own_id = schema.field("$id");
    const JsonValue* const id = own_id != nullptr ? own_id : schema.field("id");  // draft 4
    if (id != nullptr && id->text.starts_with('#')) {
      anchors_[{base, id->text.substr(1)}] = &schema;
    } else if (id != nullptr && !id->text.empty()) {
      resources_.add_id(id->text, &schema, base);
      is_old_draft_[&schema] = is_old_draft_[base];
      if (own_id != nullptr) base = &schema;
    }
    if (const JsonValue* draft = schema.field("$schema")) is_old_draft_[&schema] = draft->text.contains("/draft-0");
    if (const JsonValue* anchor = schema.field("$anchor")) anchors_[{base, anchor->text}] = &schema;
    if (const JsonValue* anchor = schema.field("$dynamicAnchor")) anchors_.try_emplace({base, anchor->text}, &schema);
    return base;
  }

  // `base` is the schema that "#" means.
  Result<void> visit(const JsonValue& schema, const JsonValue* base) {
    if (schema.kind == JsonValue::Kind::kBool || !visited_.insert(&schema).second) return {};
    if (schema.kind != JsonValue::Kind::kObject) return invalid("a schema must be an object or a boolean");
    base = identify(schema, base);
    if (schema.field("$ref") != nullptr) {
      unresolved_.emplace_back(&schema, base);
      if (is_old_draft_[base]) result_.only_references.insert(&schema);
    }
    for (const auto& [name, value] : schema.fields) {
      const JsonKeyword* keyword = find_json_keyword(name);
      if (keyword == nullptr && name != "definitions" && name != "$defs") continue;
      const Holds holds = keyword == nullptr ? Holds::kNamedSchemas : keyword->holds;
      WEIR_CHECK(check_json_keyword(name, value, holds));
      if (holds == Holds::kNamedSchemas) {
        for (const codec::JsonField& field : value.fields) {
          if (name == "dependencies" && field.value.kind == JsonValue::Kind::kArray) continue;
          if (const Result<void> done = visit(field.value, base); !done) return fail(done.error().within(field.name));
        }
      } else if (holds == Holds::kSchemas) {
        for (const JsonValue& item : value.items) WEIR_CHECK(visit(item, base));
        if (value.kind != JsonValue::Kind::kArray) WEIR_CHECK(visit(value, base));
      }
    }
    return {};
  }

  // Like JsonValue::field(), but many lookups in a large object do not take quadratic time.
  const JsonValue* member(const JsonValue& object, std::string_view name) {
    constexpr size_t kIndexedFieldsMin = 16;
    if (object.fields.size() < kIndexedFieldsMin) return object.field(name);
    auto& index = indexes_[&object];
    if (index.empty()) {
      for (const codec::JsonField& field : object.fields) index[field.name] = &field.value;
    }
    const auto found = index.find(name);
    return found == index.end() ? nullptr : found->second;
  }

  const JsonValue* follow_json_pointer(const JsonValue* value, std::string_view pointer) {
    while (value != nullptr && !pointer.empty()) {
      const size_t end = std::min(pointer.find('/', 1), pointer.size());
      const std::string name = unescape_pointer_segment(pointer.substr(1, end - 1));
      const auto index = parse_prefix<size_t>(name, SIZE_MAX);
      value = index < value->items.size() ? &value->items[index] : member(*value, name);
      pointer.remove_prefix(end);
    }
    return value;
  }

  Result<void> resolve(const JsonValue& schema, const JsonValue* base) {
    const std::string_view url = schema.field("$ref")->text;
    const size_t hash = std::min(url.find('#'), url.size());
    const std::string_view fragment = url.substr(std::min(hash + 1, url.size()));
    WEIR_TRY(base, resources_.find(url.substr(0, hash), base));
    const JsonValue* target = nullptr;
    if (fragment.empty() || fragment.starts_with('/'))
      target = follow_json_pointer(base, fragment);
    else if (const auto anchor = anchors_.find({base, std::string(fragment)}); anchor != anchors_.end())
      target = anchor->second;
    if (target == nullptr) return invalid(fmt::format("$ref \"{}\" is neither in the schema nor in its references", url));
    result_.targets[&schema] = target;
    return visit(*target, base);
  }

  JsonSchema result_;
  ExpandedSize size_;
  std::set<const JsonValue*> visited_;
  std::map<const JsonValue*, std::map<std::string_view, const JsonValue*>> indexes_;  // of large objects
  JsonResources resources_{size_};
  std::map<const JsonValue*, bool> is_old_draft_;  // by base
  std::map<std::pair<const JsonValue*, std::string>, const JsonValue*> anchors_;
  std::vector<std::pair<const JsonValue*, const JsonValue*>> unresolved_;  // a schema with "$ref", and its base
};

}  // namespace

const JsonKeyword* find_json_keyword(std::string_view name) {
  for (const JsonKeyword& keyword : kJsonKeywords) {
    if (keyword.name == name) return &keyword;
  }
  return nullptr;
}

unsigned json_type_bits(std::string_view name) {
  for (unsigned i = 0; i < std::size(kJsonTypeNames); ++i) {
    if (kJsonTypeNames[i] == name) return (1U << i) | (name == "number" ? json_type_bits("integer") : 0);
  }
  return 0;
}

Result<JsonSchema> parse_json_schema(std::string_view text, std::span<const Reference> references) {
  return JsonSchemaParser().run(text, references);
}

}  // namespace weir::schema
