// Converts the default of an Avro field from JSON to the binary encoding.
#include <algorithm>
#include <bit>
#include <charconv>
#include <utility>

#include "weir/base/utf8.h"
#include "weir/codec/append_varint.h"
#include "weir/codec/nested_json.h"
#include "weir/schema/avro/avro_schema.h"
#include "weir/schema/limits.h"

namespace weir::schema {
namespace {

class AvroDefaultWriter {
 public:
  AvroDefaultWriter(const AvroSchema& schema, size_t& steps_left) : schema_(schema), steps_left_(steps_left) {}

  bool field_default(const AvroField& field, size_t depth) {
    if (!field.default_json || !spend(field.default_json->size())) return false;
    const Result<codec::JsonValue> json = codec::parse_nested_json(*field.default_json, kDepthMax);
    return json && value(field.type, *json, depth);
  }

  std::string out;

 private:
  using JsonKind = codec::JsonValue::Kind;

  bool spend(size_t steps) {
    steps_left_ -= std::min(steps, steps_left_);
    return steps_left_ > 0;
  }

  bool value(uint32_t index, const codec::JsonValue& json, size_t depth) {
    const AvroType& type = schema_.types[index];
    if (depth > kDepthMax || !spend(1 + json.text.size() + type.symbols.size() / 64)) return false;
    switch (type.kind) {
      case AvroKind::kNull: return json.is_null();
      case AvroKind::kBoolean: out += static_cast<char>(json.flag); return json.kind == JsonKind::kBool;
      case AvroKind::kInt:
      case AvroKind::kLong:
        codec::append_signed_varint(out, json.whole.value_or(0));
        return json.whole && (type.kind == AvroKind::kLong || std::in_range<int32_t>(*json.whole));
      case AvroKind::kFloat: return floating<float, uint32_t>(json);
      case AvroKind::kDouble: return floating<double, uint64_t>(json);
      case AvroKind::kUnion: return first_branch(type, json, depth);
      case AvroKind::kRecord: return json.kind == JsonKind::kObject && record(type, json, depth);
      case AvroKind::kArray: return json.kind == JsonKind::kArray && block(type, json, depth);
      case AvroKind::kMap: return json.kind == JsonKind::kObject && block(type, json, depth);
      default: return json.kind == JsonKind::kText && text(type, json.text);
    }
  }

  template <typename Float, typename Bits>
  bool floating(const codec::JsonValue& json) {
    if (json.kind != JsonKind::kNumber && json.text != "NaN" && !json.text.ends_with("Infinity")) return false;
    Float number = 0;
    if (std::from_chars(json.text.data(), json.text.data() + json.text.size(), number).ec != std::errc()) return false;
    for (size_t i = 0; i < sizeof number; ++i) out += static_cast<char>(std::bit_cast<Bits>(number) >> (8 * i));
    return true;
  }

  // Each character of a default for bytes is one byte.
  bool text(const AvroType& type, std::string_view text) {
    if (type.kind == AvroKind::kEnum) {
      const auto symbol = std::ranges::find(type.symbols, text);
      codec::append_signed_varint(out, symbol - type.symbols.begin());
      return symbol != type.symbols.end();
    }
    std::string bytes(type.kind == AvroKind::kString ? std::exchange(text, {}) : "");
    for (; !text.empty(); text.remove_prefix(first_character(text).bytes)) bytes += static_cast<char>(first_character(text).code);
    if (type.kind != AvroKind::kFixed) codec::append_signed_varint(out, std::ssize(bytes));
    out += bytes;
    return type.kind != AvroKind::kFixed || bytes.size() == type.size;
  }

  bool first_branch(const AvroType& type, const codec::JsonValue& json, size_t depth) {
    const size_t start = out.size();
    for (size_t i = 0; i < type.children.size(); ++i) {
      out.resize(start);
      codec::append_signed_varint(out, static_cast<int64_t>(i));
      if (value(type.children[i], json, depth + 1)) return true;
    }
    return false;
  }

  bool record(const AvroType& type, const codec::JsonValue& json, size_t depth) {
    return std::ranges::all_of(type.fields, [&](const AvroField& field) {
      spend(json.fields.size() / 64);
      const codec::JsonValue* const given = json.field(field.name);
      return given != nullptr ? value(field.type, *given, depth + 1) : field_default(field, depth + 1);
    });
  }

  bool block(const AvroType& type, const codec::JsonValue& json, size_t depth) {
    if (const int64_t count = std::ssize(json.items) + std::ssize(json.fields); count > 0)
      codec::append_signed_varint(out, count);
    for (const codec::JsonValue& item : json.items) {
      if (!value(type.children[0], item, depth + 1)) return false;
    }
    for (const codec::JsonField& entry : json.fields) {
      codec::append_signed_varint(out, std::ssize(entry.name));
      out += entry.name;
      if (!spend(entry.name.size()) || !value(type.children[0], entry.value, depth + 1)) return false;
    }
    out += '\0';
    return true;
  }

  const AvroSchema& schema_;
  size_t& steps_left_;
};

}  // namespace

bool append_avro_default(const AvroSchema& schema, const AvroField& field, std::string& out, size_t& steps_left) {
  AvroDefaultWriter writer(schema, steps_left);
  if (!writer.field_default(field, 0)) return false;
  out += writer.out;
  return true;
}

}  // namespace weir::schema
