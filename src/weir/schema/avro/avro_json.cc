// Converts a value in Avro's binary encoding to JSON.
#include <algorithm>
#include <bit>

#include <fmt/core.h>

#include "weir/base/reader.h"
#include "weir/base/text.h"
#include "weir/base/utf8.h"
#include "weir/codec/json_writer.h"
#include "weir/schema/avro/avro_schema.h"
#include "weir/schema/limits.h"
#include "weir/schema/value_text.h"

namespace weir::schema {
namespace {

class AvroDecoder {
 public:
  AvroDecoder(const AvroSchema& schema, std::string_view payload, size_t bytes_max)
      : schema_(schema), in_(as_bytes(payload)), bytes_max_(bytes_max) {}

  Result<std::string> run(uint32_t type) {
    WEIR_CHECK(value(type, 0));
    if (in_.remaining() > 0) return invalid(fmt::format("the payload has {} bytes after the end of the value", in_.remaining()));
    return json_.take();
  }
  size_t unfinished_bytes() const { return json_.size(); }

 private:
  Result<void> value(uint32_t index, size_t depth) {
    if (depth > kDepthMax) return nested_too_deeply();
    if (json_.size() > bytes_max_) return json_too_large(bytes_max_);
    const AvroType& type = schema_.types[index];
    const Result<void> done = contents(type, depth);
    if (!done) return done;
    if (in_.failed()) return invalid(fmt::format("the payload has a truncated or invalid value of type {}", type.name));
    if (json_.size() > bytes_max_) return json_too_large(bytes_max_);
    return {};
  }

  Result<void> contents(const AvroType& type, size_t depth) {
    switch (type.kind) {
      case AvroKind::kNull: json_.null(); break;
      case AvroKind::kBoolean: {
        const auto byte = in_.integer<uint8_t>();
        if (byte > 1) in_.fail();
        json_.value(byte == 1);
        break;
      }
      case AvroKind::kInt: integer(type, in_.varint()); break;
      case AvroKind::kLong: integer(type, in_.varlong()); break;
      case AvroKind::kFloat:
        json_.raw(json_of_float(std::bit_cast<float>(static_cast<uint32_t>(little_endian(in_.bytes(4))))));
        break;
      case AvroKind::kDouble: json_.raw(json_of_double(std::bit_cast<double>(little_endian(in_.bytes(8))))); break;
      case AvroKind::kString: json_.value(string()); break;
      case AvroKind::kBytes: return binary(type, counted_bytes());
      case AvroKind::kFixed: return binary(type, in_.bytes(type.size));
      case AvroKind::kEnum:
        if (const size_t symbol = position_below(type.symbols.size()); !in_.failed()) json_.value(type.symbols[symbol]);
        break;
      case AvroKind::kUnion:
        if (const size_t branch = position_below(type.children.size()); !in_.failed())
          return value(type.children[branch], depth + 1);
        break;
      case AvroKind::kRecord:
        json_.begin_object();
        for (const AvroField& field : type.fields) {
          json_.key(field.name);
          if (field.constant_json.empty())
            WEIR_CHECK(value(field.type, depth + 1));
          else
            json_.raw(field.constant_json);
        }
        json_.end_object();
        break;
      case AvroKind::kArray:
        json_.begin_array();
        WEIR_CHECK(blocks(type, depth));
        json_.end_array();
        break;
      case AvroKind::kMap:
        json_.begin_object();
        WEIR_CHECK(blocks(type, depth));
        json_.end_object();
        break;
    }
    return {};
  }

  // A negative length or position becomes too large, and fails the reader.
  ByteView counted_bytes() { return in_.bytes(static_cast<size_t>(in_.varlong())); }

  size_t position_below(size_t count) {
    const auto position = static_cast<size_t>(in_.varlong());
    if (position >= count) in_.fail();
    return position;
  }

  std::string_view string() {
    const std::string_view text = as_text(counted_bytes());
    if (!is_utf8(text)) in_.fail();
    return text;
  }

  Result<void> blocks(const AvroType& type, size_t depth) {
    while (const int64_t header = in_.varlong()) {
      if (header < 0) in_.varlong();  // the size of the block in bytes
      const uint64_t count = header < 0 ? -static_cast<uint64_t>(header) : static_cast<uint64_t>(header);
      for (uint64_t i = 0; i < count; ++i) {
        if (type.kind == AvroKind::kMap) json_.key(string());
        WEIR_CHECK(value(type.children[0], depth + 1));
      }
    }
    return {};
  }

  // A date or time that ISO 8601 cannot express remains a number.
  void integer(const AvroType& type, int64_t number) {
    std::optional<std::string> text;
    if (type.logical == AvroLogical::kDate)
      text = iso_date(number);
    else if (type.logical == AvroLogical::kTime)
      text = iso_time(number, type.scale);
    else if (type.logical != AvroLogical::kNone)
      text = iso_timestamp(number, type.scale);
    if (!text)
      json_.value(number);
    else
      json_.value(type.logical == AvroLogical::kTimestamp ? *text + "Z" : *text);
  }

  Result<void> binary(const AvroType& type, ByteView bytes) {
    if (in_.failed()) return {};
    if (type.logical == AvroLogical::kDecimal) {
      WEIR_TRY(const std::string number, json_of_decimal(bytes, type.scale));
      json_.raw(number);
    } else if (type.logical == AvroLogical::kUuid) {
      std::string text;
      for (size_t i = 0; i < bytes.size(); ++i) {
        text += fmt::format("{}{:02x}", i == 4 || i == 6 || i == 8 || i == 10 ? "-" : "", static_cast<unsigned>(bytes[i]));
      }
      json_.value(text);
    } else if (type.logical == AvroLogical::kDuration) {
      json_.begin_object().field("months", little_endian(bytes.first(4))).field("days", little_endian(bytes.subspan(4, 4)));
      json_.field("milliseconds", little_endian(bytes.last(4))).end_object();
    } else {
      json_.value(base64_encode(bytes));
    }
    return {};
  }

  const AvroSchema& schema_;
  Reader in_;
  size_t bytes_max_;
  codec::JsonWriter json_;
};

}  // namespace

Result<std::string> avro_to_json(const AvroSchema& schema, std::string_view payload) {
  return avro_to_json(schema, schema.root, payload);
}

Result<std::string> avro_to_json(const AvroSchema& schema, uint32_t type, std::string_view payload) {
  size_t bytes_left = json_bytes_max(payload.size());
  return avro_to_json(schema, type, payload, bytes_left);
}

Result<std::string> avro_to_json(const AvroSchema& schema, uint32_t type, std::string_view payload, size_t& bytes_left) {
  AvroDecoder decoder(schema, payload, bytes_left);
  Result<std::string> json = decoder.run(type);
  bytes_left -= std::min(bytes_left, json ? json->size() : decoder.unfinished_bytes());
  return json;
}

}  // namespace weir::schema
