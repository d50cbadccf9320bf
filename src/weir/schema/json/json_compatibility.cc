// Checks that the reader's JSON Schema accepts every value that the writer's accepts.
//
// Invariants: the check is conservative. Each constraint of the reader is implied by the writer's, is unchanged, or is reported.
#include <algorithm>
#include <charconv>
#include <deque>
#include <limits>
#include <set>
#include <utility>

#include <fmt/core.h>

#include "weir/schema/json/json_schema.h"
#include "weir/schema/limits.h"
#include "weir/schema/reasons.h"
#include "weir/schema/value_text.h"

namespace weir::schema {
namespace {

using codec::JsonValue;
using JsonMembers = std::map<std::string_view, const JsonValue*>;
using JsonPair = std::pair<const JsonValue*, const JsonValue*>;  // the reader's and the writer's; null accepts everything

constexpr unsigned kEveryJsonType = (1U << std::size(kJsonTypeNames)) - 1;
constexpr size_t kJsonPathBytesMax = 500;

struct JsonBound {
  std::string_view type;
  std::string_view name;
  std::string_view exclusive_name;
  int sign;  // -1 for a lower bound
};
constexpr JsonBound kJsonBounds[] = {
    {"number", "minimum", "exclusiveMinimum", -1},
    {"number", "maximum", "exclusiveMaximum", 1},
    {"string", "minLength", "", -1},
    {"string", "maxLength", "", 1},
    {"array", "minItems", "", -1},
    {"array", "maxItems", "", 1},
    {"object", "minProperties", "", -1},
    {"object", "maxProperties", "", 1},
};

// These constrain no value, but they determine what the other keywords mean and refer to.
constexpr JsonKeyword kJsonStructureKeywords[] = {
    {"$schema", JsonKeyword::Holds::kValue, false},
    {"$id", JsonKeyword::Holds::kValue, false},
    {"$anchor", JsonKeyword::Holds::kValue, false},
    {"$dynamicAnchor", JsonKeyword::Holds::kValue, false},
    {"$recursiveAnchor", JsonKeyword::Holds::kValue, false},
    {"$defs", JsonKeyword::Holds::kNamedSchemas, false},
    {"definitions", JsonKeyword::Holds::kNamedSchemas, false},
};

// Null for an annotation or an unknown keyword.
const JsonKeyword* find_significant_json_keyword(std::string_view name) {
  for (const JsonKeyword& keyword : kJsonStructureKeywords) {
    if (keyword.name == name) return &keyword;
  }
  return find_json_keyword(name);
}

const JsonValue* json_member(const JsonMembers& members, std::string_view name) {
  const auto found = members.find(name);
  return found == members.end() ? nullptr : found->second;
}

JsonMembers json_members(const JsonValue* object, bool only_keywords) {
  JsonMembers members;
  if (object == nullptr) return members;
  for (const auto& [name, value] : object->fields) {
    if (!only_keywords || find_json_keyword(name) != nullptr) members[name] = &value;
  }
  return members;
}

bool is_false_schema(const JsonValue* schema) {
  return schema != nullptr && schema->kind == JsonValue::Kind::kBool && !schema->flag;
}

// The values of "const" or "enum"; null if there is neither.
std::optional<std::span<const JsonValue>> listed_json_values(const JsonMembers& schema) {
  if (const JsonValue* value = json_member(schema, "const")) return std::span(value, 1);
  if (const JsonValue* list = json_member(schema, "enum")) return std::span(list->items);
  return std::nullopt;
}

unsigned accepted_json_types(const JsonMembers& schema) {
  unsigned declared = kEveryJsonType;
  if (const JsonValue* type = json_member(schema, "type")) {
    declared = json_type_bits(type->text);
    for (const JsonValue& item : type->items) declared |= json_type_bits(item.text);
  }
  const auto values = listed_json_values(schema);
  if (!values) return declared;
  unsigned listed = 0;
  // kJsonTypeNames begins in the order of JsonValue::Kind.
  for (const JsonValue& value : *values)
    listed |= json_type_bits(value.whole ? "integer" : kJsonTypeNames[static_cast<size_t>(value.kind)]);
  return declared & listed;
}

// A bound as an upper bound, and whether it is inclusive: a smaller pair is stricter.
std::pair<long double, bool> json_bound_of(const JsonMembers& schema, const JsonBound& bound) {
  std::pair<long double, bool> result{bound.sign < 0 && bound.type != "number" ? 0 : std::numeric_limits<long double>::infinity(),
                                      true};
  const JsonValue* exclusive = json_member(schema, bound.exclusive_name);
  for (const JsonValue* value : {json_member(schema, bound.name), exclusive}) {
    if (value == nullptr || value->kind != JsonValue::Kind::kNumber) continue;
    long double number = 0;
    std::from_chars(value->text.data(), value->text.data() + value->text.size(), number);
    const bool is_exclusive = value == exclusive || (exclusive != nullptr && exclusive->flag);
    result = std::min(result, std::pair(number * bound.sign, !is_exclusive));
  }
  return result;
}

class JsonComparison {
 public:
  JsonComparison(const JsonSchema& reader, const JsonSchema& writer) : reader_(reader), writer_(writer) {}

  std::vector<std::string> run() {
    if (differ_only_in_annotations()) return reasons_.take();
    enqueue({reader_.documents[0].get(), writer_.documents[0].get()}, "#");
    for (; !pending_.empty() && reasons_.spend(1); pending_.pop_front()) {
      path_ = pending_.front().second;
      compare(pending_.front().first);
    }
    return reasons_.take();
  }

 private:
  // A place in the schemas. Its text is composed only for a reason.
  struct Path {
    const Path* parent = nullptr;
    std::string_view step;
    std::string_view name;
    size_t bytes = 0;  // of the whole text

    std::string text() const {
      return (parent == nullptr ? std::string() : parent->text()).append(step).append(shortened(name, kJsonPathBytesMax));
    }
  };

  void enqueue(JsonPair pair, std::string_view step, std::string_view name = {}) {
    if (pair.first == nullptr || !reasons_.spend(1) || !seen_.insert(pair).second) return;
    const size_t bytes = path_ == nullptr ? 0 : path_->bytes;
    if (bytes <= kJsonPathBytesMax) paths_.push_back({path_, step, name, bytes + step.size() + name.size()});
    pending_.emplace_back(pair, bytes <= kJsonPathBytesMax ? &paths_.back() : path_);
  }

  void report(std::string_view what) { reasons_.add(path_->text(), what); }
  void cannot_compare(std::string_view keyword) { report(fmt::format("cannot compare {}", keyword)); }

  JsonMembers members(const JsonValue* object, bool only_keywords) {
    if (object != nullptr && !reasons_.spend(object->fields.size())) return {};
    for (size_t i = 0; object != nullptr && i < object->fields.size(); ++i) reasons_.spend_bytes(object->fields[i].name.size());
    return json_members(object, only_keywords);
  }

  // One schema can be part of many pairs, and its numbers and lists are read for each.
  bool spend_on_values(const JsonMembers& schema) {
    constexpr size_t kItemBytes = 8;
    size_t bytes = 0;
    for (const auto& [name, value] : schema) {
      bytes += value->text.size();
      for (const JsonValue& item : value->items) bytes += kItemBytes + item.text.size();
    }
    return reasons_.spend_bytes(bytes);
  }

  // Follows each "$ref" that has no other keyword beside it.
  const JsonValue* resolved(const JsonSchema& owner, const JsonValue* schema) {
    for (size_t i = 0; i < kDepthMax && owner.targets.contains(schema) && members(schema, true).size() == 1; ++i) {
      schema = owner.targets.at(schema);
    }
    return schema;
  }

  void compare(JsonPair pair) {
    const JsonPair target{resolved(reader_, pair.first), resolved(writer_, pair.second)};
    if (is_false_schema(target.second) || (target != pair && !seen_.insert(target).second)) return;
    if (is_false_schema(target.first)) return report("the reader does not allow this value, but the writer does");
    const JsonMembers reader = members(target.first, true);
    const JsonMembers writer = members(target.second, true);
    if (!spend_on_values(reader) || !spend_on_values(writer)) return;
    // The meaning of these depends on the keywords beside them, or on the draft.
    for (const std::string_view name : {"$ref", "unevaluatedProperties", "unevaluatedItems"}) {
      if (!reader.contains(name) && (name != "$ref" || reader.empty() || !writer.contains(name))) continue;
      if (!is_unchanged({target})) cannot_compare(name);
      return;
    }
    if (!compare_opaque_keywords(reader, writer)) return;
    const unsigned types = compare_types_and_values(reader, writer);
    for (const JsonBound& bound : kJsonBounds) {
      if ((types & json_type_bits(bound.type)) == 0 || json_bound_of(reader, bound) >= json_bound_of(writer, bound)) continue;
      report(fmt::format("the reader's {} is stricter than the writer's", bound.name));
    }
    if ((types & json_type_bits("object")) != 0) compare_objects(reader, writer);
    if ((types & json_type_bits("array")) != 0) compare_arrays(reader, writer);
  }

  // Returns whether those that are not compared are the same on both sides.
  bool compare_opaque_keywords(const JsonMembers& reader, const JsonMembers& writer) {
    JsonMembers both = reader;
    if (!reader.empty()) both.insert(writer.begin(), writer.end());
    bool are_same = true;
    for (const auto& [name, value] : both) {
      const JsonKeyword& keyword = *find_json_keyword(name);
      const JsonPair pair{json_member(reader, name), json_member(writer, name)};
      // Dropping a constraint on a single value is always compatible.
      const bool is_dropped = pair.first == nullptr && (name == "pattern" || name == "format" || name == "multipleOf");
      if (keyword.is_compared || is_dropped || is_keyword_unchanged(keyword, pair)) continue;
      cannot_compare(name);
      are_same = false;
    }
    return are_same;
  }

  // Returns the types that both accept.
  unsigned compare_types_and_values(const JsonMembers& reader, const JsonMembers& writer) {
    const unsigned read = accepted_json_types(reader);
    const unsigned written = accepted_json_types(writer);
    std::string missing;
    for (unsigned i = 0; i < std::size(kJsonTypeNames); ++i) {
      if ((written & ~read & (1U << i)) != 0) missing.append(missing.empty() ? "" : ", ").append(kJsonTypeNames[i]);
    }
    if (!missing.empty()) report(fmt::format("the reader does not accept the writer's type {}", missing));
    const auto given = listed_json_values(writer);
    if (given) reasons_.spend(given->size());
    for (const std::string_view name : {"enum", "const"}) {
      const JsonValue* list = json_member(reader, name);
      if (list == nullptr || !missing.empty()) continue;
      if (!given) {
        report(fmt::format("the reader has {}, but the writer allows other values", name));
        continue;
      }
      std::set<std::string> allowed;
      for (const JsonValue& value : name == "enum" ? std::span(list->items) : std::span(list, 1)) allowed.insert(text_of(value));
      for (const JsonValue& value : *given) {
        if (const std::string text = text_of(value); !allowed.contains(text))
          report(fmt::format("the reader's {} lacks the value {}", name, text));
      }
    }
    return read & written;
  }

  void compare_objects(const JsonMembers& reader, const JsonMembers& writer) {
    if (const JsonValue* required = json_member(reader, "required")) {
      std::set<std::string_view> present;
      if (const JsonValue* list = json_member(writer, "required")) {
        for (const JsonValue& name : list->items) present.insert(name.text);
      }
      reasons_.spend(present.size() + required->items.size());
      for (const JsonValue& name : required->items) {
        if (!present.contains(name.text))
          report(fmt::format("the reader requires the property \"{}\", but the writer does not", name.text));
      }
    }
    const JsonMembers read = members(json_member(reader, "properties"), false);
    const JsonMembers written = members(json_member(writer, "properties"), false);
    const JsonPair additional{json_member(reader, "additionalProperties"), json_member(writer, "additionalProperties")};
    for (const auto& [name, schema] : read) {
      const JsonValue* other = json_member(written, name);
      if (other == nullptr && writer.contains("patternProperties")) {
        cannot_compare("patternProperties");  // a pattern may match the name
      } else if (other == nullptr && is_open(writer_, additional.second) && !is_open(reader_, schema)) {
        report(
            fmt::format("the reader adds the property \"{}\", for which the writer allows any value; "
                        "properties can be added to a schema that has \"additionalProperties\": false",
                        name));
      } else {
        enqueue({schema, other != nullptr ? other : additional.second}, "/properties/", name);
      }
    }
    for (const auto& [name, schema] : written) {
      if (!read.contains(name)) enqueue({additional.first, schema}, "/properties/", name);
    }
    enqueue(additional, "/additionalProperties");
  }

  bool is_open(const JsonSchema& owner, const JsonValue* schema) {
    schema = resolved(owner, schema);
    return !is_false_schema(schema) && members(schema, true).empty();
  }

  void compare_arrays(const JsonMembers& reader, const JsonMembers& writer) {
    const auto is_unique = [](const JsonMembers& schema) {
      return schema.contains("uniqueItems") && schema.at("uniqueItems")->flag;
    };
    if (is_unique(reader) && !is_unique(writer)) report("the reader has uniqueItems, but the writer does not");
    const JsonPair items{json_member(reader, "items"), json_member(writer, "items")};
    const auto is_tuple = [](const JsonValue* value) { return value != nullptr && value->kind == JsonValue::Kind::kArray; };
    if (!is_tuple(items.first) && !is_tuple(items.second))
      enqueue(items, "/items");
    else if (items.first != nullptr && !is_keyword_unchanged(*find_json_keyword("items"), items))
      cannot_compare("items");
  }

  std::string text_of(const JsonValue& value) {
    if (!reasons_.spend(1)) return {};
    std::string text = sorted_json(value);
    reasons_.spend_bytes(text.size());
    return text;
  }

  bool is_keyword_unchanged(const JsonKeyword& keyword, JsonPair values) {
    std::vector<JsonPair> schemas;
    return split_keyword(keyword, values, schemas) && is_unchanged(std::move(schemas));
  }

  // Adds the corresponding schemas in the two values of a keyword to `schemas`. Returns false if anything else differs.
  bool split_keyword(const JsonKeyword& keyword, JsonPair values, std::vector<JsonPair>& schemas) {
    const auto [left, right] = values;
    if (left == nullptr || right == nullptr) return false;
    // The target of a dynamic reference is not resolved, so it could have changed.
    if (keyword.name.ends_with("Ref")) return false;
    if (keyword.holds == JsonKeyword::Holds::kNamedSchemas) {
      const JsonMembers named = members(left, false);
      const JsonMembers others = members(right, false);
      for (const auto& [name, schema] : named) {
        if (!others.contains(name)) return false;
        schemas.emplace_back(schema, others.at(name));
      }
      return named.size() == others.size();
    }
    if (keyword.holds != JsonKeyword::Holds::kSchemas) return text_of(*left) == text_of(*right);
    if (left->kind != JsonValue::Kind::kArray && right->kind != JsonValue::Kind::kArray) {
      schemas.push_back(values);
      return true;
    }
    if (left->kind != right->kind || left->items.size() != right->items.size()) return false;
    for (size_t i = 0; i < left->items.size(); ++i) schemas.emplace_back(&left->items[i], &right->items[i]);
    return true;
  }

  // Whether all documents are the same apart from annotations. Then dynamic references have the same targets too.
  bool differ_only_in_annotations() {
    if (reader_.documents.size() != writer_.documents.size()) return false;
    std::vector<JsonPair> schemas;
    for (size_t i = 0; i < reader_.documents.size(); ++i)
      schemas.emplace_back(reader_.documents[i].get(), writer_.documents[i].get());
    std::set<JsonPair> visited;
    std::set<std::string_view> changed;  // the names of annotations
    std::string pointers;                // of dynamic references
    while (!schemas.empty()) {
      const JsonPair pair = schemas.back();
      schemas.pop_back();
      if (pair.first->kind != pair.second->kind || !reasons_.spend(1)) return false;
      if (!visited.insert(pair).second) continue;
      if (pair.first->kind != JsonValue::Kind::kObject && text_of(*pair.first) != text_of(*pair.second)) return false;
      if (!split_schema(pair, schemas, changed, pointers)) return false;
    }
    // A JSON pointer can make a schema of an annotation's value. With escapes, it could name any annotation.
    return std::ranges::none_of(changed, [&](std::string_view name) {
      return !reasons_.spend_bytes(pointers.size()) || pointers.find_first_of("%~") != std::string::npos ||
             pointers.contains(fmt::format("/{}/", name));
    });
  }

  // Like split_keyword(), for all keywords of two schemas. Also collects what differ_only_in_annotations() needs.
  bool split_schema(JsonPair pair, std::vector<JsonPair>& schemas, std::set<std::string_view>& changed, std::string& pointers) {
    const JsonMembers reader = members(pair.first, false);
    const JsonMembers writer = members(pair.second, false);
    JsonMembers both = reader;
    both.insert(writer.begin(), writer.end());
    for (const auto& [name, value] : both) {
      const JsonPair values{json_member(reader, name), json_member(writer, name)};
      const JsonKeyword* keyword = find_significant_json_keyword(name);
      if (keyword != nullptr && !name.ends_with("Ref")) {
        if (!split_keyword(*keyword, values, schemas)) return false;
      } else if (values.first == nullptr || values.second == nullptr || text_of(*values.first) != text_of(*values.second)) {
        if (keyword != nullptr) return false;
        changed.insert(name);
      } else if (const size_t start = value->text.find("#/"); keyword != nullptr && start != std::string::npos) {
        pointers.append(value->text, start).append("/");
      }
    }
    if (reader_.targets.contains(pair.first) && writer_.targets.contains(pair.second))
      schemas.emplace_back(reader_.targets.at(pair.first), writer_.targets.at(pair.second));
    return true;
  }

  // Whether the schemas of each pair are the same, apart from annotations, including the schemas that they refer to.
  bool is_unchanged(std::vector<JsonPair> schemas) {
    std::set<JsonPair> visited;
    while (!schemas.empty()) {
      const JsonPair pair{resolved(reader_, schemas.back().first), resolved(writer_, schemas.back().second)};
      schemas.pop_back();
      if (pair.second == nullptr || pair.first->kind != pair.second->kind || !reasons_.spend(1)) return false;
      if (!visited.insert(pair).second) continue;
      if (pair.first->kind != JsonValue::Kind::kObject && text_of(*pair.first) != text_of(*pair.second)) return false;
      const JsonMembers reader = members(pair.first, true);
      const JsonMembers writer = members(pair.second, true);
      if (reader.size() != writer.size()) return false;
      for (const auto& [name, value] : reader) {
        if (name == "$ref" && writer.contains(name))
          schemas.emplace_back(reader_.targets.at(pair.first), writer_.targets.at(pair.second));
        else if (!split_keyword(*find_json_keyword(name), {value, json_member(writer, name)}, schemas))
          return false;
      }
    }
    return true;
  }

  const JsonSchema& reader_;
  const JsonSchema& writer_;
  std::deque<std::pair<JsonPair, const Path*>> pending_;
  std::deque<Path> paths_;
  std::set<JsonPair> seen_;
  const Path* path_ = nullptr;  // of the pair that is being compared
  Reasons reasons_;
};

}  // namespace

std::vector<std::string> json_incompatibilities(const JsonSchema& reader, const JsonSchema& writer) {
  return JsonComparison(reader, writer).run();
}

}  // namespace weir::schema
