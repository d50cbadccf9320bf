// Converts JSON to Protobuf's binary encoding. As in Protobuf's libraries, fields are ordered by number and default values are
// omitted, so that a key has the same bytes as theirs.
#include <algorithm>
#include <set>

#include "weir/codec/append_varint.h"
#include "weir/registry/encode/encode.h"
#include "weir/registry/encode/json_scalars.h"
#include "weir/schema/protobuf/proto_file.h"
#include "weir/schema/value_text.h"

namespace weir::registry {
namespace {

using schema::ProtoField;
using schema::ProtoMessage;
using schema::ProtoType;
using schema::WireType;

struct ProtoValue {
  WireType wire = WireType::kDelimited;
  std::string bytes;

  bool is_default() const {
    return wire == WireType::kDelimited ? bytes.empty() : bytes.find_first_not_of('\0') == std::string::npos;
  }
  std::string tagged(int32_t number) const {
    std::string out;
    const uint64_t tag = static_cast<uint64_t>(number) << 3;
    codec::append_unsigned_varint(out, tag | static_cast<uint8_t>(wire));
    if (wire == WireType::kDelimited) codec::append_unsigned_varint(out, bytes.size());
    out += bytes;
    if (wire == WireType::kGroup) codec::append_unsigned_varint(out, tag | static_cast<uint8_t>(WireType::kGroupEnd));
    return out;
  }
};

ProtoValue proto_varint(uint64_t bits) {
  ProtoValue value{WireType::kVarint, {}};
  codec::append_unsigned_varint(value.bytes, bits);
  return value;
}

std::string proto_integer_field(int32_t number, int64_t value) {
  return value == 0 ? "" : proto_varint(static_cast<uint64_t>(value)).tagged(number);
}

std::optional<ProtoValue> proto_integer_of(ProtoType type, std::string_view text) {
  using enum ProtoType;
  std::optional<uint64_t> bits;
  if (type == kUint64 || type == kFixed64)
    bits = number_of_text<uint64_t>(text);
  else if (type == kUint32 || type == kFixed32)
    bits = number_of_text<uint32_t>(text);
  else if (type == kInt64 || type == kSint64 || type == kSfixed64)
    bits = number_of_text<int64_t>(text);
  else
    bits = number_of_text<int32_t>(text);
  if (!bits) return std::nullopt;
  if (type == kFixed64 || type == kSfixed64) return ProtoValue{WireType::kFixed64, little_endian_bytes(*bits, 8)};
  if (type == kFixed32 || type == kSfixed32) return ProtoValue{WireType::kFixed32, little_endian_bytes(*bits, 4)};
  return proto_varint(type == kSint32 || type == kSint64 ? zigzag(static_cast<int64_t>(*bits)) : *bits);
}

// A Timestamp, a Duration or a Decimal.
std::optional<std::string> proto_message_of_text(std::string_view type, std::string_view text) {
  constexpr int64_t kNanos = 1'000'000'000;
  if (type == "confluent.type.Decimal") {
    const size_t scale = text.contains('.') ? text.size() - text.find('.') - 1 : 0;
    const std::optional<std::string> digits = unscaled_digits(text, scale);
    if (!digits) return std::nullopt;
    return ProtoValue{.bytes = decimal_bytes(*digits)}.tagged(1) +
           proto_integer_field(2, std::ssize(*digits) - (digits->starts_with('-') ? 1 : 0)) +
           proto_integer_field(3, static_cast<int64_t>(scale));
  }
  const bool is_timestamp = type == "google.protobuf.Timestamp";
  std::optional<__int128> ticks;
  if (is_timestamp) ticks = ticks_of_iso_timestamp(text, 9, true);
  if (type == "google.protobuf.Duration" && text.ends_with('s'))
    ticks = number_of_text<int64_t>(unscaled_digits(text.substr(0, text.size() - 1), 9).value_or(""));
  if (!ticks) return std::nullopt;
  auto nanos = static_cast<int64_t>(*ticks % kNanos);
  if (is_timestamp && nanos < 0) nanos += kNanos;
  return proto_integer_field(1, static_cast<int64_t>((*ticks - nanos) / kNanos)) + proto_integer_field(2, nanos);
}

class ProtoFromJson {
 public:
  explicit ProtoFromJson(const schema::ProtoFile& file) : file_(file) {}

  Result<std::string> message(const ProtoMessage& type, const codec::JsonValue& json, const ValuePath& path) {
    steps_ += type.fields.size() * (1 + json.fields.size() / 16);
    if (steps_ > kEncodingStepsMax) return schema::invalid("the value is too complex to encode");
    if (type.is_built_in) {
      constexpr int32_t kValueFields[] = {1, 4, 2, 3, 6, 5};  // by JsonForm
      if (type.name == "google.protobuf.Value")
        return field(*type.field(kValueFields[static_cast<size_t>(json.kind)]), json, path);
      if (type.name == "google.protobuf.Struct" || (type.name.ends_with("Value") && type.fields.size() == 1))
        return field(type.fields[0], json, path);
      if (std::optional<std::string> bytes = proto_message_of_text(type.name, json.text)) return std::move(*bytes);
    }
    if (json.kind != JsonForm::kObject) return path.mismatch(type.name);
    for (const codec::JsonField& given : json.fields) {
      if (std::ranges::find(type.fields, given.name, &ProtoField::name) == type.fields.end())
        return path.field(given.name).error("is not a field of " + type.name);
    }
    std::string out;
    std::set<std::string_view> oneofs;
    for (const ProtoField& one : type.fields) {
      const codec::JsonValue* const given = json.field(one.name);
      const bool holds_null = one.type_name == "google.protobuf.Value" || one.type_name == "google.protobuf.NullValue";
      if (given == nullptr || (given->is_null() && !holds_null)) {
        if (one.is_required) return path.field(one.name).error("is required");
        continue;
      }
      if (!one.oneof.empty() && !oneofs.insert(one.oneof).second)
        return path.error("has more than one field of oneof " + one.oneof);
      WEIR_TRY(const std::string bytes, field(one, *given, path.field(one.name)));
      out += bytes;
    }
    return out;
  }

 private:
  Result<std::string> field(const ProtoField& field, const codec::JsonValue& json, const ValuePath& path) {
    if (!field.is_repeated) {
      WEIR_TRY(const ProtoValue value, single(field, json, path));
      return field.has_presence || !value.is_default() ? value.tagged(field.number) : "";
    }
    if (field.is_message() && file_.messages[field.target].is_map_entry) return map(field, json, path);
    if (json.kind != JsonForm::kArray) return path.mismatch("array");
    std::string out;
    ProtoValue packed;
    for (size_t i = 0; i < json.items.size(); ++i) {
      WEIR_TRY(const ProtoValue value, single(field, json.items[i], path.item(i)));
      if (value.wire == WireType::kDelimited || value.wire == WireType::kGroup)
        out += value.tagged(field.number);
      else
        packed.bytes += value.bytes;
    }
    return packed.is_default() ? out : packed.tagged(field.number);
  }

  Result<std::string> map(const ProtoField& field, const codec::JsonValue& json, const ValuePath& path) {
    if (json.kind != JsonForm::kObject) return path.mismatch("map");
    const std::vector<ProtoField>& parts = file_.messages[field.target].fields;
    std::string out;
    for (const codec::JsonField& entry : json.fields) {
      codec::JsonValue name;
      name.text = entry.name;
      name.flag = entry.name == "true";
      name.kind = parts[0].type == ProtoType::kBool && (name.flag || entry.name == "false") ? JsonForm::kBool : JsonForm::kText;
      WEIR_TRY(const ProtoValue key, single(parts[0], name, path.field(entry.name)));
      WEIR_TRY(const ProtoValue value, single(parts[1], entry.value, path.field(entry.name)));
      out += ProtoValue{.bytes = key.tagged(1) + value.tagged(2)}.tagged(field.number);
    }
    return out;
  }

  Result<ProtoValue> single(const ProtoField& field, const codec::JsonValue& json, const ValuePath& path) {
    if (field.is_message()) {
      WEIR_TRY(std::string bytes, message(file_.messages[field.target], json, path));
      return ProtoValue{field.type == ProtoType::kGroup ? WireType::kGroup : WireType::kDelimited, std::move(bytes)};
    }
    if (field.type == ProtoType::kEnum) steps_ += file_.enums[field.target].size();
    if (steps_ > kEncodingStepsMax) return schema::invalid("the value is too complex to encode");
    if (std::optional<ProtoValue> value = scalar(field, json)) return std::move(*value);
    return path.mismatch(field.type == ProtoType::kBytes ? "base64 string" : field.type_name);
  }

  std::optional<ProtoValue> scalar(const ProtoField& field, const codec::JsonValue& json) const {
    const auto as = [](WireType wire, const std::optional<std::string>& bytes) {
      return bytes ? std::optional(ProtoValue{wire, *bytes}) : std::nullopt;
    };
    switch (field.type) {
      case ProtoType::kDouble: return as(WireType::kFixed64, float_bytes(json, true));
      case ProtoType::kFloat: return as(WireType::kFixed32, float_bytes(json, false));
      case ProtoType::kBytes: return as(WireType::kDelimited, base64_bytes(json));
      case ProtoType::kString: return json.kind == JsonForm::kText ? as(WireType::kDelimited, json.text) : std::nullopt;
      case ProtoType::kBool: return json.kind == JsonForm::kBool ? std::optional(proto_varint(json.flag ? 1 : 0)) : std::nullopt;
      case ProtoType::kEnum:
        if (json.is_null() && field.type_name == "google.protobuf.NullValue") return proto_varint(0);
        for (const auto& [number, name] : file_.enums[field.target]) {
          if (name == json.text) return proto_varint(static_cast<uint64_t>(number));
        }
        break;
      default: break;
    }
    return proto_integer_of(field.type, json.text);
  }

  const schema::ProtoFile& file_;
  size_t steps_ = 0;
};

}  // namespace

Result<std::string> proto_from_json(const schema::ProtoFile& file, uint32_t message, const codec::JsonValue& json) {
  return ProtoFromJson(file).message(file.messages[message], json, {});
}

}  // namespace weir::registry
