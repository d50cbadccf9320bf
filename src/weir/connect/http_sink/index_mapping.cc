#include "weir/connect/http_sink/index_mapping.h"

#include <algorithm>
#include <ranges>

#include "weir/codec/json.h"
#include "weir/codec/json_writer.h"

namespace weir::connect {
namespace {

using codec::JsonValue;
using columnar::TypeKind;

constexpr std::string_view kIntegerFieldTypes[] = {"byte", "short", "integer", "long", "unsigned_long"};
constexpr std::string_view kFractionFieldTypes[] = {"double", "float", "half_float", "scaled_float"};

bool can_have_fraction(const columnar::Type& type) {
  const TypeKind kind = type.kind == TypeKind::kArray ? type.element : type.kind;
  return kind == TypeKind::kFloat4 || kind == TypeKind::kFloat8 ||
         (kind == TypeKind::kNumeric && (type.precision == 0 || type.scale > 0));
}

bool is_json_column(const columnar::Type& type) { return type.kind == TypeKind::kJsonb || type.element == TypeKind::kJsonb; }

// Empty if the field is not mapped. A period in a name separates the levels of an object.
std::string_view mapped_field_type(const JsonValue& mappings, std::string_view name) {
  const JsonValue* field = &mappings;
  for (const auto part : std::views::split(name, '.')) {
    const JsonValue* const properties = field->field("properties");
    field = properties == nullptr ? nullptr : properties->field(std::string_view(part));
    if (field == nullptr) return {};
  }
  return field->field("type") == nullptr ? std::string_view("object") : std::string_view(field->field("type")->text);
}

// The administrator of an index with "dynamic": "strict" or false has chosen its fields.
bool maps_new_fields(const JsonValue& mappings) {
  const JsonValue* const dynamic = mappings.field("dynamic");
  return dynamic == nullptr || dynamic->flag || dynamic->text == "true";
}

void write_json_templates(const columnar::Schema& schema, codec::JsonWriter& json) {
  json.key("dynamic_templates").begin_array();
  for (const columnar::Field& field : schema.fields) {
    if (!is_json_column(field.type)) continue;
    for (const std::string& path : {field.name, field.name + ".*"}) {
      json.begin_object().key("weir " + path).begin_object().field("path_match", path).field("match_mapping_type", "long");
      json.key("mapping").begin_object().field("type", "double").end_object().end_object().end_object();
    }
  }
  json.end_array();
}

}  // namespace

bool needs_index_mapping(const columnar::Schema& schema) {
  return std::ranges::any_of(
      schema.fields, [](const columnar::Field& field) { return can_have_fraction(field.type) || is_json_column(field.type); });
}

std::optional<std::string> index_path_of(std::string_view target) {
  constexpr std::string_view kBulk = "/_bulk";
  const std::string_view path = target.substr(0, target.find('?'));
  if (!path.ends_with(kBulk) || path.size() == kBulk.size()) return std::nullopt;
  return std::string(path.substr(0, path.size() - kBulk.size()));
}

IndexMapping plan_index_mapping(const columnar::Schema& schema, std::string_view current) {
  // An alias or a data stream has several indexes.
  const Result<JsonValue> root = codec::parse_json(current.empty() ? "{}" : current);
  std::vector<const JsonValue*> indexes;
  for (size_t i = 0; root && i < root->fields.size(); ++i) {
    if (const JsonValue* const mappings = root->fields[i].value.field("mappings")) indexes.push_back(mappings);
  }
  IndexMapping plan{.forms = std::vector(schema.fields.size(), NumberForm::kUnchanged)};
  std::vector<std::string_view> unmapped;
  for (size_t column = 0; column < schema.fields.size(); ++column) {
    const columnar::Field& field = schema.fields[column];
    if (!can_have_fraction(field.type)) continue;
    std::vector<std::string_view> types;
    for (const JsonValue* const mappings : indexes) types.push_back(mapped_field_type(*mappings, field.name));
    std::erase(types, std::string_view());
    if (types.empty()) unmapped.emplace_back(field.name);
    if (std::ranges::find_first_of(types, kIntegerFieldTypes) != types.end())
      plan.forms[column] = NumberForm::kOnlyIntegers;
    else if (types.empty() || std::ranges::contains(kFractionFieldTypes, types.front()))
      plan.forms[column] = NumberForm::kWithFraction;
  }
  // New templates would replace those that the index has.
  const bool lacks_templates =
      std::ranges::any_of(schema.fields, is_json_column, &columnar::Field::type) &&
      std::ranges::none_of(indexes, [](const JsonValue* mappings) { return mappings->field("dynamic_templates") != nullptr; });
  const bool is_dynamic = std::ranges::all_of(indexes, [](const JsonValue* mappings) { return maps_new_fields(*mappings); });
  if (!is_dynamic || (unmapped.empty() && !lacks_templates)) return plan;
  codec::JsonWriter json;
  json.begin_object().key("properties").begin_object();
  for (const std::string_view name : unmapped) json.key(name).begin_object().field("type", "double").end_object();
  json.end_object();
  if (lacks_templates) write_json_templates(schema, json);
  plan.additions = json.end_object().take();
  return plan;
}

}  // namespace weir::connect
