#include "weir/schema/json/json_shapes.h"

#include <algorithm>
#include <set>
#include <utility>

#include "weir/codec/json_members.h"
#include "weir/schema/limits.h"

namespace weir::schema {
namespace {

using codec::JsonValue;

constexpr std::string_view JsonShape::* kJsonShapeTexts[] = {&JsonShape::format, &JsonShape::connect_type,
                                                             &JsonShape::connect_name, &JsonShape::precision, &JsonShape::scale};

std::string_view json_attribute(const JsonValue* object, std::string_view name) {
  const JsonValue* const value = object == nullptr ? nullptr : object->field(name);
  return value == nullptr ? std::string_view() : std::string_view(value->text).substr(0, kNameBytesMax);
}

JsonShape shape_of_both(JsonShape a, const JsonShape& b) {
  const bool is_narrower = a.type.empty() || a.type == JsonShape::kSeveralTypes || (a.type == "number" && b.type == "integer");
  if (is_narrower && !b.type.empty()) a.type = b.type;
  if (a.items == nullptr) a.items = b.items;
  for (const auto text : kJsonShapeTexts) {
    if ((a.*text).empty()) a.*text = b.*text;
  }
  return a;
}

JsonShape shape_of_either(JsonShape a, const JsonShape& b) {
  if (a.type == "null" || b.type == "null") return a.type == "null" ? b : a;
  if (a.type != b.type) return {.type = JsonShape::kSeveralTypes};
  if (a.items != b.items) a.items = nullptr;
  for (const auto text : kJsonShapeTexts) {
    if (a.*text != b.*text) a.*text = {};
  }
  return a;
}

JsonShape own_json_shape(const JsonValue& schema) {
  JsonShape shape{.type = member_or_null(schema, "type").items.empty() ? json_attribute(&schema, "type") : "null"};
  for (const JsonValue& name : member_or_null(schema, "type").items) shape = shape_of_either(shape, {.type = name.text});
  shape.format = json_attribute(&schema, "format");
  shape.items = schema.field("prefixItems") == nullptr ? schema.field("items") : nullptr;
  shape.connect_type = json_attribute(&schema, "connect.type");
  const std::string_view title = json_attribute(&schema, "title");
  if (title.starts_with("io.debezium.") || title.starts_with("org.apache.kafka.connect.")) shape.connect_name = title;
  shape.precision = json_attribute(schema.field("connect.parameters"), "connect.decimal.precision");
  shape.scale = json_attribute(schema.field("connect.parameters"), "scale");
  return shape;
}

}  // namespace

JsonShape JsonShapes::shape(const JsonValue& schema, size_t depth) {
  if (depth > kDepthMax) return {};
  const auto [entry, is_new] = shapes_.try_emplace(&schema);  // a cycle finds the empty shape
  if (!is_new) return entry->second;
  JsonShape all = own_json_shape(schema);
  if (model_.targets.contains(&schema)) all = shape_of_both(all, shape(*model_.targets.at(&schema), depth + 1));
  for (const JsonValue& part : member_or_null(schema, "allOf").items) all = shape_of_both(all, shape(part, depth + 1));
  for (const std::string_view keyword : {"oneOf", "anyOf"}) {
    JsonShape any{.type = "null"};
    for (const JsonValue& branch : member_or_null(schema, keyword).items) any = shape_of_either(any, shape(branch, depth + 1));
    if (any.type != "null") all = shape_of_both(all, any);
  }
  return entry->second = all;
}

std::vector<JsonShapes::Step> JsonShapes::steps_within(const Step& outer) {
  std::vector<Step> steps;
  for (const auto& [name, value] : outer.value->fields) {
    if (name == "properties") steps.push_back({&value, outer.is_in_branch, true});
    if (name == "$ref") steps.push_back({model_.targets.at(outer.value), outer.is_in_branch});
    if (name != "allOf" && name != "oneOf" && name != "anyOf") continue;
    const auto has_values = [&](const JsonValue& branch) { return shape(branch).type != "null"; };
    const bool is_choice = name != "allOf" && std::ranges::count_if(value.items, has_values) > 1;
    for (const JsonValue& inner : value.items) steps.push_back({&inner, outer.is_in_branch || is_choice});
  }
  return steps;
}

std::vector<JsonProperty> JsonShapes::properties(const std::vector<const JsonValue*>& schemas) {
  std::vector<JsonProperty> found;
  std::map<std::string_view, size_t> positions;
  std::map<size_t, JsonShape> in_branches;  // by position
  std::set<std::pair<const JsonValue*, bool>> seen;
  std::vector<Step> open;
  for (size_t i = schemas.size(); i-- > 0;) open.push_back({schemas[i]});
  while (!open.empty()) {
    const Step next = open.back();
    open.pop_back();
    if (!seen.emplace(next.value, next.is_in_branch).second) continue;
    if (!next.is_properties) {
      const std::vector<Step> inner = steps_within(next);
      open.insert(open.end(), inner.rbegin(), inner.rend());
      continue;
    }
    for (const auto& [name, schema] : next.value->fields) {
      const size_t position = positions.try_emplace(name, found.size()).first->second;
      if (position == found.size()) found.push_back({name, {}, {}});
      found[position].schemas.push_back(&schema);
      const JsonShape declared = shape(schema);
      JsonShape& known = next.is_in_branch ? in_branches.try_emplace(position, declared).first->second : found[position].shape;
      known = next.is_in_branch ? shape_of_either(known, declared) : shape_of_both(known, declared);
    }
  }
  // One branch cannot narrow the type that all of them share.
  for (const auto& [position, any] : in_branches) {
    if (found[position].shape.type.empty()) found[position].shape = any;
  }
  return found;
}

std::vector<JsonProperty> JsonShapes::change_event_row(const std::vector<JsonProperty>& envelope) {
  const auto find = [&](std::string_view name, std::string_view type) {
    const auto found = std::ranges::find(envelope, name, &JsonProperty::name);
    return found != envelope.end() && found->shape.type == type ? &*found : nullptr;
  };
  const JsonProperty* const after = find("after", "object");
  if (after == nullptr || find("before", "object") == nullptr || find("op", "string") == nullptr) return {};
  return properties(after->schemas);
}

}  // namespace weir::schema
