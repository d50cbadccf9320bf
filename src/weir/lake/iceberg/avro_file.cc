#include "weir/lake/iceberg/avro_file.h"

#include <algorithm>

#include "weir/codec/append_varint.h"
#include "weir/codec/gzip.h"
#include "weir/codec/snappy.h"
#include "weir/codec/zstd.h"
#include "weir/lake/byte_cursor.h"
#include "weir/schema/avro/avro_schema.h"

namespace weir::lake {
namespace {

using codec::append_signed_varint;
using schema::AvroKind;

constexpr std::string_view kAvroMagic = "Obj\1";
constexpr std::string_view kAvroSyncMarker = "\x8f\x1c\xd3\x6a\x27\xb5\x49\xe0\x7d\x92\x0b\xc4\x5e\xa1\x38\xf6";
constexpr size_t kAvroFileBytesMax = 256 << 20;  // after decompression
constexpr int kAvroDepthMax = 16;
// Nulls and records take no bytes, so the size of the input does not bound their number.
constexpr size_t kAvroValuesPerByteMax = 4;
constexpr size_t kAvroValuesPerRecordMax = 1 << 20;

class AvroCursor : public ByteCursor {
 public:
  using ByteCursor::ByteCursor;

  void require(bool condition) {
    if (!condition) set_failed();
  }
  void expect(std::string_view text) { require(take(text.size()) == text); }
  std::string_view bytes() { return take(static_cast<uint64_t>(signed_varint())); }
  // Whether an array or a map has another item. `left` is 0 at first.
  bool has_item(uint64_t& left) {
    if (left == 0) {
      const int64_t count = signed_varint();
      if (count < 0) signed_varint();  // the size of the block
      left = count < 0 ? -static_cast<uint64_t>(count) : static_cast<uint64_t>(count);
    }
    return !has_failed() && left-- > 0;
  }
};

struct AvroBlockDecoder {
  const schema::AvroSchema& schema;
  AvroCursor cursor;
  size_t values = 0;
  size_t values_max = 0;

  void read(uint32_t type_index, int depth, AvroValue& value) {
    cursor.require(depth < kAvroDepthMax && ++values <= values_max);
    if (cursor.has_failed()) return;
    const schema::AvroType& type = schema.types[type_index];
    value.is_null = type.kind == AvroKind::kNull;
    switch (type.kind) {
      case AvroKind::kNull: break;
      case AvroKind::kBoolean: value.number = cursor.take(1) == "\1" ? 1 : 0; break;
      case AvroKind::kInt:
      case AvroKind::kLong:
      case AvroKind::kEnum: value.number = cursor.signed_varint(); break;
      case AvroKind::kFloat: value.bytes = cursor.take(sizeof(float)); break;
      case AvroKind::kDouble: value.bytes = cursor.take(sizeof(double)); break;
      case AvroKind::kFixed: value.bytes = cursor.take(type.size); break;
      case AvroKind::kBytes:
      case AvroKind::kString: value.bytes = cursor.bytes(); break;
      case AvroKind::kRecord:
        value.items.resize(type.fields.size());
        for (size_t i = 0; i < type.fields.size(); ++i) {
          value.items[i].name = type.fields[i].name;
          read(type.fields[i].type, depth + 1, value.items[i]);
        }
        break;
      case AvroKind::kArray:
      case AvroKind::kMap:
        for (uint64_t left = 0; cursor.has_item(left);) {
          if (type.kind == AvroKind::kMap) cursor.bytes();
          read(type.children.front(), depth + 1, value.items.emplace_back());
        }
        break;
      case AvroKind::kUnion: {
        const auto branch = static_cast<uint64_t>(cursor.signed_varint());
        cursor.require(branch < type.children.size());
        if (!cursor.has_failed()) read(type.children[branch], depth + 1, value);
      }
    }
  }
};

class AvroDecompressor {
 public:
  // The result is valid until the next call.
  Result<std::string_view> decompress(std::string_view codec, std::string_view block) {
    constexpr size_t kChecksumBytes = 4;
    if (codec.empty() || codec == "null") return block;
    Result<void> done;
    if (codec == "deflate")
      done = gzip_.decompress_raw(as_bytes(block), bytes_left_, output_);
    else if (codec == "zstandard")
      done = zstd_.decompress(as_bytes(block), bytes_left_, output_);
    else if (codec == "snappy")
      done = codec::Snappy().decompress(as_bytes(block.substr(0, block.size() - std::min(block.size(), kChecksumBytes))),
                                        bytes_left_, output_);
    else
      return fail(ErrorCode::kUnsupportedFeature,
                  "unsupported Avro codec; set write.avro.compression-codec to gzip, zstd or snappy");
    if (!done) return fail(ErrorCode::kMalformedFile, done.error().message());
    bytes_left_ -= output_.size();
    return as_text(output_);
  }

 private:
  codec::Gzip gzip_;
  codec::Zstd zstd_;
  Bytes output_;
  size_t bytes_left_ = kAvroFileBytesMax;
};

}  // namespace

const AvroValue& AvroValue::operator[](std::string_view field) const {
  static const AvroValue missing;
  for (const AvroValue& item : items)
    if (item.name == field) return item;
  return missing;
}

Result<void> read_avro_file(std::string_view content, FunctionRef<Result<void>(const AvroValue&)> visit) {
  const auto malformed = [] { return fail(ErrorCode::kMalformedFile, "the file is not a valid Avro file"); };
  AvroCursor file{content};
  file.expect(kAvroMagic);
  std::string_view schema_text;
  std::string_view codec;
  for (uint64_t left = 0; file.has_item(left);) {
    const std::string_view name = file.bytes();
    const std::string_view value = file.bytes();
    if (name == "avro.schema") schema_text = value;
    if (name == "avro.codec") codec = value;
  }
  const std::string_view marker = file.take(kAvroSyncMarker.size());
  if (file.has_failed()) return malformed();
  const Result<schema::AvroSchema> schema = schema::parse_avro(schema_text);
  if (!schema) return fail(ErrorCode::kMalformedFile, schema.error().message());

  AvroDecompressor decompressor;
  while (!file.rest().empty()) {
    const int64_t records = file.signed_varint();
    const std::string_view stored = file.bytes();
    file.expect(marker);
    if (file.has_failed()) return malformed();
    WEIR_TRY(const std::string_view block, decompressor.decompress(codec, stored));
    AvroBlockDecoder decoder{*schema, AvroCursor(block)};
    for (int64_t i = 0; i < records; ++i) {
      decoder.values_max = std::min(decoder.values + kAvroValuesPerRecordMax, block.size() * kAvroValuesPerByteMax);
      AvroValue record;
      decoder.read(schema->root, 0, record);
      if (decoder.cursor.has_failed()) return malformed();
      WEIR_CHECK(visit(record));
    }
    if (!decoder.cursor.rest().empty()) return malformed();
  }
  return {};
}

void append_avro_bytes(std::string& out, std::string_view bytes) {
  append_signed_varint(out, std::ssize(bytes));
  out += bytes;
}

void append_avro_block(std::string& out, std::string_view record) {
  append_signed_varint(out, 1);
  append_avro_bytes(out, record);
  out += kAvroSyncMarker;
}

std::string avro_header(std::map<std::string, std::string> properties) {
  properties["avro.codec"] = "null";
  std::string out(kAvroMagic);
  append_signed_varint(out, std::ssize(properties));
  for (const auto& [name, value] : properties) {
    append_avro_bytes(out, name);
    append_avro_bytes(out, value);
  }
  append_signed_varint(out, 0);
  out += kAvroSyncMarker;
  return out;
}

}  // namespace weir::lake
