#include "weir/schema/avro/avro_text.h"

#include <algorithm>
#include <initializer_list>
#include <set>

#include <fmt/core.h>

#include "weir/codec/json_writer.h"
#include "weir/schema/limits.h"
#include "weir/schema/value_text.h"

namespace weir::schema {
namespace {

using codec::JsonValue;

class AvroPrinter {
 public:
  explicit AvroPrinter(bool is_normalized, const AvroDefinitions* definitions = nullptr)
      : is_normalized_(is_normalized), definitions_(definitions) {}

  void type(const JsonValue& schema, std::string_view space) {
    ++depth_;
    if (definitions_ == nullptr || !resolve(schema, space)) as_written(schema, space);
    --depth_;
  }

  codec::JsonWriter json;
  bool is_too_deep = false;

 private:
  // Prints the definition of a named type the first time, and then its name. Returns false for other types.
  bool resolve(const JsonValue& schema, std::string_view space) {
    const std::string& word = schema.field("type") != nullptr ? schema.field("type")->text : schema.text;
    const auto is_any = [&](std::initializer_list<std::string_view> words) { return std::ranges::count(words, word) > 0; };
    const bool is_object = schema.kind == JsonValue::Kind::kObject;
    const bool is_definition = is_object && is_any({"record", "error", "enum", "fixed"});
    if (is_any({"", "null", "boolean", "int", "long", "float", "double", "bytes", "string"})) return false;
    if (is_object && is_any({"array", "map"})) return false;
    auto found = definitions_->find(is_definition ? avro_defined_name(schema, space) : avro_full_name(word, space));
    if (found == definitions_->end()) found = definitions_->find(word);
    if (found == definitions_->end()) return false;
    const auto& [name, definition] = *found;
    is_too_deep = is_too_deep || depth_ > kDepthMax;
    if (is_too_deep || !printed_.insert(definition).second) {
      json.value(shortest(name, space));
      return true;
    }
    json.begin_object().field("type", definition->field("type")->text);
    named(*definition, name, space);
    json.end_object();
    return true;
  }

  void as_written(const JsonValue& schema, std::string_view space) {
    if (schema.kind == JsonValue::Kind::kText) {
      json.value(shortest(schema.text, space));
    } else if (schema.kind == JsonValue::Kind::kArray) {
      json.begin_array();
      for (const JsonValue& branch : schema.items) type(branch, space);
      json.end_array();
    } else if (schema.fields.size() == 1) {
      type(schema.fields[0].value, space);
    } else {
      object(schema, space);
    }
  }

  // A simple name such as "record" or "int" would mean something else without its namespace.
  static std::string_view shortest(std::string_view name, std::string_view space) {
    const std::string_view simple = avro_simple_name(name);
    const bool is_ambiguous = std::ranges::count(kAvroKindNames, simple) > 0 || simple == "error";
    return avro_namespace(name) == space && !is_ambiguous ? simple : name;
  }

  void object(const JsonValue& schema, std::string_view space) {
    const std::string& kind = schema.field("type")->text;
    json.begin_object().field("type", shortest(kind, space));
    if (kind == "record" || kind == "error" || kind == "enum" || kind == "fixed") {
      named(schema, avro_defined_name(schema, space), space);
    } else if (kind == "array" || kind == "map") {
      const std::string_view child = kind == "array" ? "items" : "values";
      json.key(child);
      type(*schema.field(child), space);
      others(schema, {"type", child});
    } else {
      others(schema, {"type"});
    }
    json.end_object();
  }

  void named(const JsonValue& schema, std::string_view name, std::string_view outer) {
    const std::string& kind = schema.field("type")->text;
    const std::string_view space = avro_namespace(name);
    json.field("name", avro_simple_name(name));
    if (space != outer) json.field("namespace", space);
    copy(schema, "doc");
    const std::string_view body = kind == "enum" ? "symbols" : kind == "fixed" ? "size" : "fields";
    if (body == "fields") {
      json.key(body).begin_array();
      for (const JsonValue& one : schema.field(body)->items) field(one, space);
      json.end_array();
    } else {
      copy(schema, body);
    }
    copy(schema, "default");
    others(schema, {"type", "name", "namespace", "doc", body, "default", "aliases"});
    aliases(schema, space);
  }

  void field(const JsonValue& one, std::string_view space) {
    json.begin_object().field("name", one.field("name")->text).key("type");
    type(*one.field("type"), space);
    copy(one, "doc");
    copy(one, "default");
    if (const JsonValue* order = one.field("order"); order != nullptr && order->text != "ascending") copy(one, "order");
    aliases(one, "");
    others(one, {"name", "type", "doc", "default", "order", "aliases"});
    json.end_object();
  }

  void aliases(const JsonValue& owner, std::string_view space) {
    const JsonValue* list = owner.field("aliases");
    if (list == nullptr || list->items.empty()) return;
    std::set<std::string_view> sorted;
    for (const JsonValue& alias : list->items) sorted.insert(shortest(alias.text, space));
    json.key("aliases").array(sorted);
  }

  void copy(const JsonValue& owner, std::string_view name) {
    const JsonValue* value = owner.field(name);
    if (value == nullptr || (name == "doc" && value->is_null())) return;
    json.key(name).raw(is_normalized_ ? sorted_json(*value) : codec::json_text_of(*value));
  }

  void others(const JsonValue& owner, std::initializer_list<std::string_view> printed) {
    std::map<std::string_view, const JsonValue*> sorted;
    for (const auto& [name, value] : owner.fields) {
      if (std::ranges::count(printed, name) > 0) continue;
      if (is_normalized_)
        sorted[name] = &value;
      else
        json.key(name).raw(codec::json_text_of(value));
    }
    for (const auto& [name, value] : sorted) json.key(name).raw(sorted_json(*value));
  }

  bool is_normalized_;
  const AvroDefinitions* definitions_;
  std::set<const JsonValue*> printed_;
  size_t depth_ = 0;
};

}  // namespace

std::string avro_full_name(std::string_view name, std::string_view space) {
  if (name.starts_with('.')) return std::string(name.substr(1));  // explicitly without a namespace
  return space.empty() || name.contains('.') ? std::string(name) : fmt::format("{}.{}", space, name);
}

std::string avro_defined_name(const JsonValue& definition, std::string_view space) {
  const JsonValue* own = definition.field("namespace");
  return avro_full_name(definition.field("name")->text,
                        own != nullptr && own->kind == JsonValue::Kind::kText ? std::string_view(own->text) : space);
}

std::string_view avro_namespace(std::string_view full_name) {
  return full_name.contains('.') ? full_name.substr(0, full_name.rfind('.')) : std::string_view();
}

std::string_view avro_simple_name(std::string_view full_name) { return full_name.substr(full_name.rfind('.') + 1); }

std::string avro_text(const JsonValue& schema, bool is_normalized) {
  AvroPrinter printer(is_normalized);
  printer.type(schema, "");
  return printer.json.take();
}

std::optional<std::string> resolved_avro_text(const JsonValue& schema, const AvroDefinitions& definitions) {
  AvroPrinter printer(false, &definitions);
  printer.type(schema, "");
  return printer.is_too_deep ? std::nullopt : std::optional(printer.json.take());
}

std::string without_avro_comments(std::string_view text) {
  std::string result(text);
  bool is_in_string = false;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '"') {
      is_in_string = !is_in_string;
    } else if (is_in_string) {
      if (text[i] == '\\') ++i;
    } else if (const std::string_view start = text.substr(i, 2); start == "//" || start == "/*") {
      const size_t close = start == "/*" ? text.find("*/", i + 2) : std::min(text.find_first_of("\r\n", i), text.size());
      if (close == std::string_view::npos) break;  // the JSON parser reports it
      const size_t size = close - i + (start == "/*" ? 2 : 0);
      result.replace(i, size, size, ' ');
      i += size - 1;
    }
  }
  return result;
}

}  // namespace weir::schema
