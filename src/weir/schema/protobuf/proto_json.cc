// Converts a message in Protobuf's binary encoding to JSON.
#include <bit>
#include <cstdlib>
#include <map>
#include <set>
#include <utility>

#include <fmt/core.h>

#include "weir/base/reader.h"
#include "weir/base/text.h"
#include "weir/base/utf8.h"
#include "weir/codec/json_writer.h"
#include "weir/schema/limits.h"
#include "weir/schema/protobuf/proto_file.h"
#include "weir/schema/value_text.h"

namespace weir::schema {
namespace {

// One occurrence of a field. A field that does not occur has the value WireValue{}.
struct WireValue {
  uint64_t bits = 0;
  ByteView bytes;
};
using WireValues = std::span<const WireValue>;

struct WireFields {
  std::map<int32_t, std::vector<WireValue>> known;
  std::set<int32_t> unknown;

  WireValues all(int32_t number) const { return known.contains(number) ? WireValues(known.at(number)) : WireValues(); }
  WireValue last(int32_t number) const { return known.contains(number) ? known.at(number).back() : WireValue{}; }
};

// Reads the value after `tag`. Invalid input fails `in`.
WireValue read_wire_value(Reader& in, uint32_t tag, size_t depth) {
  switch (static_cast<WireType>(tag & 7)) {
    case WireType::kVarint: return {.bits = zigzag(in.varlong())};  // undoes the reader's zigzag decoding
    case WireType::kFixed64: return {.bits = little_endian(in.bytes(8))};
    case WireType::kFixed32: return {.bits = little_endian(in.bytes(4))};
    case WireType::kDelimited: return {.bytes = in.bytes(in.unsigned_varint())};
    case WireType::kGroup:
      for (const ByteView body = in.rest(); depth < kDepthMax && !in.failed();) {
        const size_t size = body.size() - in.remaining();
        const uint32_t inner = in.unsigned_varint();
        if (inner == tag + 1) return {.bytes = body.first(size)};
        read_wire_value(in, inner, depth + 1);
      }
      break;
    default: break;
  }
  in.fail();
  return {};
}

// Several occurrences of a message are merged, like their concatenation.
Result<WireFields> read_wire_fields(const ProtoMessage& message, WireValues parts) {
  WireFields fields;
  std::map<int32_t, int32_t> oneofs;  // the field of each that was set last
  for (const WireValue& part : parts) {
    Reader in(part.bytes);
    while (in.remaining() > 0) {
      const uint32_t tag = in.unsigned_varint();
      const auto number = static_cast<int32_t>(tag >> 3);
      const auto wire_type = static_cast<WireType>(tag & 7);
      const WireValue value = read_wire_value(in, tag, 0);
      const ProtoField* field = message.field(number);
      if (number == 0) {
        in.fail();
      } else if (field != nullptr && wire_type == wire_type_of(field->type)) {
        if (!field->oneof.empty() && oneofs[field->oneof_index] != number)
          fields.known.erase(std::exchange(oneofs[field->oneof_index], number));
        fields.known[number].push_back(value);
      } else if (field != nullptr && field->is_repeated && !field->is_message() && wire_type == WireType::kDelimited) {
        Reader packed(value.bytes);
        while (packed.remaining() > 0) read_wire_value(packed, static_cast<uint32_t>(wire_type_of(field->type)), 0);
        if (!value.bytes.empty()) fields.known[number].push_back(value);  // unpacked, each byte could take a WireValue
        if (packed.failed()) in.fail();
      } else {
        fields.unknown.insert(number);
      }
    }
    if (in.failed()) {
      return invalid(
          fmt::format("the payload has a truncated or invalid message of type {}", shortened(message.name, kNameBytesMax)));
    }
  }
  return fields;
}

// The fraction of a second with 0, 3, 6 or 9 digits.
std::string proto_fraction(int32_t nanos) {
  std::string text = fmt::format(".{:09}", nanos);
  while (text.ends_with("000")) text.resize(text.size() - 3);
  return text == "." ? "" : text;
}

// Null if the value is out of range.
std::optional<std::string> proto_time_text(const WireFields& fields, bool is_duration) {
  constexpr int32_t kNanosMax = 999'999'999;
  const auto seconds = static_cast<int64_t>(fields.last(1).bits);
  const auto nanos = static_cast<int32_t>(fields.last(2).bits);
  if (nanos > kNanosMax || nanos < (is_duration ? -kNanosMax : 0)) return std::nullopt;
  if (is_duration) {
    if ((seconds < 0 && nanos > 0) || (seconds > 0 && nanos < 0)) return std::nullopt;
    return fmt::format("{}{}{}s", seconds == 0 && nanos < 0 ? "-" : "", seconds, proto_fraction(std::abs(nanos)));
  }
  const std::optional<std::string> text = iso_timestamp(seconds, 0);
  if (!text) return std::nullopt;
  return *text + proto_fraction(nanos) + "Z";
}

class ProtoDecoder {
 public:
  ProtoDecoder(const ProtoFile& file, size_t payload_bytes) : file_(file), bytes_max_(json_bytes_max(payload_bytes)) {}

  Result<void> message(const ProtoMessage& type, WireValues parts, size_t depth) {
    if (depth > kDepthMax) return nested_too_deeply();
    WEIR_CHECK(check_size());
    WEIR_TRY(const WireFields fields, read_wire_fields(type, parts));
    if (fields.unknown.empty()) {
      WEIR_TRY(const bool is_written, special(type, fields, depth));
      if (is_written) return {};
    }
    json.begin_object();
    // Only the fields that are written are visited, so the size of the JSON bounds the time.
    auto implicit = type.without_presence.begin();
    for (auto set = fields.known.begin(); set != fields.known.end() || implicit != type.without_presence.end();) {
      const bool is_implicit =
          implicit != type.without_presence.end() && (set == fields.known.end() || type.fields[*implicit].number <= set->first);
      const ProtoField& field = is_implicit ? type.fields[*implicit++] : *type.field(set->first);
      const bool is_set = set != fields.known.end() && set->first == field.number;
      json.key(field.name);
      WEIR_CHECK(values(field, is_set ? WireValues((set++)->second) : WireValues(), depth));
    }
    if (!fields.unknown.empty()) json.key("@unknown_fields").array(fields.unknown);
    json.end_object();
    return check_size();
  }

  codec::JsonWriter json;

 private:
  Result<void> check_size() const {
    if (json.size() > bytes_max_) return json_too_large(bytes_max_);
    return {};
  }

  // Writes the types that have a JSON form of their own. Returns whether `type` is one of them.
  Result<bool> special(const ProtoMessage& type, const WireFields& fields, size_t depth) {
    if (!type.is_built_in) return false;
    const std::string_view name = type.name;
    if (name == "confluent.type.Decimal") {
      WEIR_TRY(const std::string number, json_of_decimal(fields.last(1).bytes, static_cast<int32_t>(fields.last(3).bits)));
      json.raw(number);
    } else if (name == "google.protobuf.Timestamp" || name == "google.protobuf.Duration") {
      const std::optional<std::string> text = proto_time_text(fields, name.ends_with("Duration"));
      if (!text) return false;
      json.value(*text);
    } else if (name == "google.protobuf.Value") {
      const int32_t number = fields.known.empty() ? 1 : fields.known.begin()->first;
      WEIR_CHECK(values(*type.field(number), fields.all(number), depth));
    } else if (name == "google.protobuf.Struct" ||
               (name.starts_with("google.protobuf.") && name.ends_with("Value") && type.fields.size() == 1)) {
      WEIR_CHECK(values(type.fields[0], fields.all(1), depth));  // ListValue and the wrappers
    } else {
      return false;
    }
    return true;
  }

  Result<void> values(const ProtoField& field, WireValues all, size_t depth) {
    if (!field.is_repeated) return single(field, all, depth);
    const bool is_map = field.is_message() && file_.messages[field.target].is_map_entry;
    if (is_map)
      json.begin_object();
    else
      json.begin_array();
    for (const WireValue& one : all)
      WEIR_CHECK(is_map ? map_entry(file_.messages[field.target], one, depth) : elements(field, one, depth));
    if (is_map)
      json.end_object();
    else
      json.end_array();
    return {};
  }

  // One occurrence of a repeated field. A number has bytes only if it is a packed list.
  Result<void> elements(const ProtoField& field, const WireValue& value, size_t depth) {
    const WireType type = wire_type_of(field.type);
    if (value.bytes.empty() || type == WireType::kDelimited || type == WireType::kGroup) return single(field, {&value, 1}, depth);
    for (Reader packed(value.bytes); packed.remaining() > 0;) {
      const WireValue one = read_wire_value(packed, static_cast<uint32_t>(type), 0);
      WEIR_CHECK(single(field, {&one, 1}, depth));
    }
    return {};
  }

  Result<void> map_entry(const ProtoMessage& type, const WireValue& entry, size_t depth) {
    WEIR_TRY(const WireFields fields, read_wire_fields(type, {&entry, 1}));
    const ProtoField& key = type.fields[0];
    const WireValue given = fields.last(key.number);
    WEIR_TRY(const std::string text, scalar(key, given));
    json.key(key.type == ProtoType::kString ? as_text(given.bytes) : trim(text, "\""));
    return single(type.fields[1], fields.all(type.fields[1].number), depth);
  }

  Result<void> single(const ProtoField& field, WireValues all, size_t depth) {
    if (field.is_message()) return message(file_.messages[field.target], all, depth + 1);
    WEIR_TRY(const std::string text, scalar(field, all.empty() ? WireValue{} : all.back()));
    json.raw(text);
    return check_size();
  }

  Result<std::string> scalar(const ProtoField& field, const WireValue& value) const {
    return scalar_as(field.read_as && holds(*field.read_as, field, value) ? *field.read_as : field.type, field, value);
  }

  // Protobuf's libraries truncate an integer that the reader's type cannot hold.
  bool holds(ProtoType type, const ProtoField& field, const WireValue& value) const {
    if (type == ProtoType::kString) return is_utf8(as_text(value.bytes));
    if (type == ProtoType::kBytes || type == ProtoType::kBool || field.type == ProtoType::kBool) return true;
    const auto digits = [&](ProtoType integer) {
      return std::string(trim(*scalar_as(integer == ProtoType::kEnum ? ProtoType::kInt32 : integer, field, value), "\""));
    };
    return digits(type) == digits(field.type);
  }

  // As in Protobuf's JSON mapping, 64-bit integers are strings.
  Result<std::string> scalar_as(ProtoType type, const ProtoField& field, const WireValue& value) const {
    const auto low = static_cast<uint32_t>(value.bits);
    switch (type) {
      case ProtoType::kDouble: return json_of_double(std::bit_cast<double>(value.bits));
      case ProtoType::kFloat: return json_of_float(std::bit_cast<float>(low));
      case ProtoType::kInt64:
      case ProtoType::kSfixed64: return fmt::format("\"{}\"", static_cast<int64_t>(value.bits));
      case ProtoType::kUint64:
      case ProtoType::kFixed64: return fmt::format("\"{}\"", value.bits);
      case ProtoType::kSint64: return fmt::format("\"{}\"", unzigzag(value.bits));
      case ProtoType::kUint32:
      case ProtoType::kFixed32: return fmt::format("{}", low);
      case ProtoType::kSint32: return fmt::format("{}", unzigzag(low));
      case ProtoType::kBool: return value.bits != 0 ? "true" : "false";
      case ProtoType::kBytes: return codec::json_string(base64_encode(value.bytes));
      case ProtoType::kString:
        if (!is_utf8(as_text(value.bytes)))
          return invalid(fmt::format("field \"{}\" is not valid UTF-8", shortened(field.name, kNameBytesMax)));
        return codec::json_string(as_text(value.bytes));
      case ProtoType::kEnum: {
        if (field.type_name == "google.protobuf.NullValue") return "null";
        const std::map<int32_t, std::string>& names = file_.enums[field.target];
        if (const auto name = names.find(static_cast<int32_t>(low)); name != names.end()) return codec::json_string(name->second);
        break;
      }
      default: break;
    }
    return fmt::format("{}", static_cast<int32_t>(low));
  }

  const ProtoFile& file_;
  size_t bytes_max_;
};

}  // namespace

Result<std::string> proto_to_json(const ProtoFile& file, uint32_t message, std::string_view payload) {
  ProtoDecoder decoder(file, payload.size());
  const WireValue whole{.bytes = as_bytes(payload)};
  WEIR_CHECK(decoder.message(file.messages[message], {&whole, 1}, 0));
  return decoder.json.take();
}

Result<EncodedProtoField> take_proto_field(std::string_view& payload) {
  Reader in(as_bytes(payload));
  const uint32_t tag = in.unsigned_varint();
  const ByteView rest = in.rest();
  read_wire_value(in, tag, 0);
  if (in.failed()) return invalid("the payload has a truncated or invalid field");
  payload = as_text(in.rest());
  return EncodedProtoField{static_cast<int32_t>(tag >> 3), static_cast<uint8_t>(tag & 7),
                           as_text(rest.first(rest.size() - payload.size()))};
}

}  // namespace weir::schema
