// Converts JSON to Avro's binary encoding.
#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <utility>

#include <fmt/ranges.h>

#include "weir/base/extended_precision.h"
#include "weir/codec/append_varint.h"
#include "weir/registry/encode/encode.h"
#include "weir/registry/encode/json_scalars.h"
#include "weir/schema/avro/avro_schema.h"
#include "weir/schema/value_text.h"

namespace weir::registry {
namespace {

using schema::AvroKind;
using schema::AvroLogical;
using schema::AvroType;

std::string avro_expectation(const AvroType& type) {
  switch (type.logical) {
    case AvroLogical::kDecimal: return fmt::format("decimal({},{})", type.precision, type.scale);
    case AvroLogical::kUuid: return "uuid";
    case AvroLogical::kDate: return "date, such as \"2026-03-01\"";
    case AvroLogical::kTime: return "time, such as \"09:30:00.250\"";
    case AvroLogical::kTimestamp: return "timestamp, such as \"2026-03-01T09:30:00.250Z\"";
    case AvroLogical::kLocalTimestamp: return "local timestamp, such as \"2026-03-01T09:30:00.250\"";
    case AvroLogical::kDuration: return "duration with months, days and milliseconds";
    case AvroLogical::kNone: break;
  }
  if (type.kind == AvroKind::kEnum) return fmt::format("{}; symbols: {}", type.name, fmt::join(type.symbols, ", "));
  if (type.kind == AvroKind::kFixed) return fmt::format("base64 string of {} bytes", type.size);
  return type.kind == AvroKind::kBytes ? "base64 string" : type.name;
}

std::optional<int64_t> avro_integer_of(const AvroType& type, const codec::JsonValue& json) {
  if (json.kind != JsonForm::kText) return json.whole;
  if (type.logical == AvroLogical::kNone) return std::nullopt;
  if (type.logical == AvroLogical::kDate) return days_of_iso_date(json.text);
  if (type.logical == AvroLogical::kTime) return ticks_of_iso_time(json.text, type.scale);
  const auto ticks = ticks_of_iso_timestamp(json.text, type.scale, type.logical == AvroLogical::kTimestamp);
  if (!ticks || *ticks < INT64_MIN || *ticks > INT64_MAX) return std::nullopt;
  return static_cast<int64_t>(*ticks);
}

std::optional<std::string> avro_uuid_of(std::string_view text) {
  if (text.size() != 36) return std::nullopt;
  std::string bytes;
  for (size_t at = 0; at < text.size(); at += 2) {
    if ((at == 8 || at == 13 || at == 18 || at == 23) && text[at++] != '-') return std::nullopt;
    uint8_t byte = 0;
    if (std::from_chars(text.data() + at, text.data() + at + 2, byte, 16).ptr != text.data() + at + 2) return std::nullopt;
    bytes += static_cast<char>(byte);
  }
  return bytes;
}

// The content of a string, bytes or fixed.
std::optional<std::string> avro_bytes_of(const AvroType& type, const codec::JsonValue& json) {
  if (type.kind == AvroKind::kString) {
    const bool is_valid = json.kind == JsonForm::kText && (type.logical != AvroLogical::kUuid || avro_uuid_of(json.text));
    return is_valid ? std::optional(json.text) : std::nullopt;
  }
  if (type.logical == AvroLogical::kUuid) return avro_uuid_of(json.text);
  if (type.logical == AvroLogical::kDecimal) {
    const auto digits =
        json.kind == JsonForm::kNumber ? unscaled_digits(json.text, static_cast<size_t>(type.scale)) : std::nullopt;
    const bool is_negative = digits && digits->starts_with('-');
    if (!digits || std::ssize(*digits) - (is_negative ? 1 : 0) > type.precision) return std::nullopt;
    const std::string bytes = decimal_bytes(*digits);
    return std::string(std::max(type.size, bytes.size()) - bytes.size(), is_negative ? '\xff' : '\0') + bytes;
  }
  if (type.logical != AvroLogical::kDuration) return base64_bytes(json);
  std::string bytes;
  for (const char* const name : {"months", "days", "milliseconds"}) {
    const codec::JsonValue* const part = json.field(name);
    if (json.fields.size() != 3 || part == nullptr || !std::in_range<uint32_t>(part->whole.value_or(-1))) return std::nullopt;
    bytes += little_endian_bytes(static_cast<uint64_t>(*part->whole), 4);
  }
  return bytes;
}

// The relative error of `number` as a float or double.
long double rounding_error_of(const std::string& number, bool is_double) {
  const long double exact = to_extended_precision(std::strtold(number.c_str(), nullptr));
  const double stored =
      is_double ? number_of_text<double>(number).value_or(0) : static_cast<double>(number_of_text<float>(number).value_or(0));
  return std::isnormal(exact) ? std::abs((static_cast<long double>(stored) - exact) / exact) : 0;
}

class AvroFromJson {
 public:
  explicit AvroFromJson(const schema::AvroSchema& schema) : schema_(schema) {}

  Result<void> value(uint32_t index, const codec::JsonValue& json, const ValuePath& path) {
    const AvroType& type = schema_.types[index];
    const size_t steps =
        8 + path.depth + json.text.size() + type.size + type.symbols.size() + type.fields.size() * (1 + json.fields.size() / 16);
    steps_left_ -= std::min(steps_left_, steps);
    if (steps_left_ == 0) return schema::invalid("the value is too complex to encode");
    if (type.kind == AvroKind::kUnion) return closest_branch(type, json, path);
    if (type.kind == AvroKind::kRecord && json.kind == JsonForm::kObject) return record(type, json, path);
    if ((type.kind == AvroKind::kMap && json.kind == JsonForm::kObject) ||
        (type.kind == AvroKind::kArray && json.kind == JsonForm::kArray))
      return block(type, json, path);
    if (!scalar(type, json)) return path.mismatch(avro_expectation(type));
    return {};
  }

  std::string out;

 private:
  bool scalar(const AvroType& type, const codec::JsonValue& json) {
    std::optional<std::string> bytes;
    switch (type.kind) {
      case AvroKind::kNull: return json.is_null();
      case AvroKind::kBoolean: out += static_cast<char>(json.flag); return json.kind == JsonForm::kBool;
      case AvroKind::kInt:
      case AvroKind::kLong: {
        const std::optional<int64_t> number = avro_integer_of(type, json);
        codec::append_signed_varint(out, number.value_or(0));
        return number && (type.kind == AvroKind::kLong || std::in_range<int32_t>(*number));
      }
      case AvroKind::kEnum: {
        const auto symbol = std::ranges::find(type.symbols, json.text);
        codec::append_signed_varint(out, symbol - type.symbols.begin());
        return json.kind == JsonForm::kText && symbol != type.symbols.end();
      }
      case AvroKind::kFloat:
      case AvroKind::kDouble:
        bytes = float_bytes(json, type.kind == AvroKind::kDouble);
        if (bytes) rounding_error_ += rounding_error_of(json.text, type.kind == AvroKind::kDouble);
        break;
      case AvroKind::kString:
      case AvroKind::kBytes:
      case AvroKind::kFixed:
        bytes = avro_bytes_of(type, json);
        if (bytes && type.kind != AvroKind::kFixed) codec::append_signed_varint(out, std::ssize(*bytes));
        break;
      default: break;
    }
    out += bytes.value_or("");
    return bytes && (type.kind != AvroKind::kFixed || bytes->size() == type.size);
  }

  // The first of the branches that round the value least.
  Result<void> closest_branch(const AvroType& type, const codec::JsonValue& json, const ValuePath& path) {
    const size_t start = out.size();
    const long double error_before = rounding_error_;
    std::optional<long double> least_error;
    std::string closest;
    std::vector<Error> errors;  // of the branches other than null
    for (size_t i = 0; i < type.children.size(); ++i) {
      if ((schema_.types[type.children[i]].kind == AvroKind::kNull) != json.is_null()) continue;
      out.resize(start);
      rounding_error_ = 0;
      codec::append_signed_varint(out, static_cast<int64_t>(i));
      const Result<void> done = value(type.children[i], json, path);
      if (!done) {
        if (steps_left_ == 0) return done;
        errors.push_back(done.error());
      } else if (!least_error || rounding_error_ < *least_error) {
        least_error = rounding_error_;
        closest = out.substr(start);
        if (rounding_error_ <= 0) break;
      }
    }
    if (!least_error) return errors.size() == 1 ? fail(errors.front()) : path.error("matches no branch of its union");
    out.resize(start);
    out += closest;
    rounding_error_ = error_before + *least_error;
    return {};
  }

  Result<void> record(const AvroType& type, const codec::JsonValue& json, const ValuePath& path) {
    for (const codec::JsonField& given : json.fields) {
      if (std::ranges::find(type.fields, given.name, &schema::AvroField::name) == type.fields.end())
        return path.field(given.name).error("is not a field of " + type.name);
    }
    for (const schema::AvroField& field : type.fields) {
      if (const codec::JsonValue* const given = json.field(field.name)) {
        WEIR_CHECK(value(field.type, *given, path.field(field.name)));
      } else if (!schema::append_avro_default(schema_, field, out, steps_left_)) {
        return path.field(field.name).error("is required");
      }
    }
    return {};
  }

  Result<void> block(const AvroType& type, const codec::JsonValue& json, const ValuePath& path) {
    if (const int64_t count = std::ssize(json.items) + std::ssize(json.fields); count > 0)
      codec::append_signed_varint(out, count);
    for (size_t i = 0; i < json.items.size(); ++i) WEIR_CHECK(value(type.children[0], json.items[i], path.item(i)));
    for (const codec::JsonField& entry : json.fields) {
      codec::append_signed_varint(out, std::ssize(entry.name));
      out += entry.name;
      steps_left_ -= std::min(steps_left_, entry.name.size());
      WEIR_CHECK(value(type.children[0], entry.value, path.field(entry.name)));
    }
    out += '\0';
    return {};
  }

  const schema::AvroSchema& schema_;
  size_t steps_left_ = kEncodingStepsMax;
  long double rounding_error_ = 0;  // the sum for the numbers of the current branch
};

}  // namespace

Result<std::string> avro_from_json(const schema::AvroSchema& schema, const codec::JsonValue& json) {
  AvroFromJson encoder(schema);
  WEIR_CHECK(encoder.value(schema.root, json, {}));
  return std::move(encoder.out);
}

}  // namespace weir::registry
