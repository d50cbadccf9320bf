#include "weir/streams/ops/rank_row.h"

#include <utility>

#include "weir/base/assert.h"
#include "weir/base/varint.h"
#include "weir/columnar/row.h"

namespace weir::streams {

using columnar::ColumnBuilder;
using columnar::TypeKind;

namespace {

constexpr char kRankNullKey = '\xFE';
constexpr int kRankZeroHead = 0x80;

bool needs_cell(TypeKind kind) {
  return kind == TypeKind::kNumeric || kind == TypeKind::kFloat8 || kind == TypeKind::kInterval || kind == TypeKind::kJsonb ||
         kind == TypeKind::kArray;
}

size_t integer_key_bytes(std::string_view key) {
  const int head = static_cast<uint8_t>(key.front());
  return 1 + static_cast<size_t>(head >= kRankZeroHead ? head - kRankZeroHead : kRankZeroHead - 1 - head);
}

// The size of the key at the start of `key`.
size_t first_key_bytes(std::string_view key, const columnar::Type& type) {
  if (key.front() == kRankNullKey) return 1;
  switch (type.kind) {
    case TypeKind::kBoolean: return 1;
    case TypeKind::kFloat8: return 1 + sizeof(double);
    case TypeKind::kNumeric: return key.find('\0', integer_key_bytes(key)) + 1;
    case TypeKind::kText:
    case TypeKind::kJsonb: return key.find('\0') + 1;
    case TypeKind::kArray: {
      size_t size = 1;
      while (key[size] != '\0') size += 1 + first_key_bytes(key.substr(size + 1), element_of(type));
      return size + 1;
    }
    default: return integer_key_bytes(key);
  }
}

int64_t integer_of_key(std::string_view key) {
  uint64_t value = static_cast<uint8_t>(key.front()) >= kRankZeroHead ? 0 : ~uint64_t{0};
  for (const char byte : key.substr(1)) value = value << 8 | static_cast<uint8_t>(byte);
  return static_cast<int64_t>(value);
}

void add_text_of_key(std::string_view key, ColumnBuilder& into) {
  const std::string_view escaped = key.substr(1, key.size() - 2);
  if (!escaped.contains('\1')) return into.add_text(escaped);
  std::string text;
  for (size_t i = 0; i < escaped.size(); ++i) text += escaped[i] == '\1' ? static_cast<char>(escaped[++i] - 1) : escaped[i];
  into.add_text(text);
}

void add_value_of_key(std::string_view key, TypeKind kind, ColumnBuilder& into) {
  if (key.front() == kRankNullKey) return into.add_null();
  switch (kind) {
    case TypeKind::kBoolean: return into.add(key.front() != 0);
    case TypeKind::kText: return add_text_of_key(key, into);
    case TypeKind::kSmallint: return into.add(static_cast<int16_t>(integer_of_key(key)));
    case TypeKind::kInteger:
    case TypeKind::kDate: return into.add(static_cast<int32_t>(integer_of_key(key)));
    default: return into.add(integer_of_key(key));
  }
}

}  // namespace

RankRowCodec::RankRowCodec(columnar::SchemaPtr schema) : schema_(std::move(schema)) {
  for (size_t i = 0; i < schema_->fields.size(); ++i) {
    if (needs_cell(schema_->fields[i].type.kind)) cell_columns_.push_back(i);
  }
}

void RankRowCodec::append(std::string& bytes, const columnar::Batch& batch, uint32_t row) const {
  append_key(bytes, batch, row);
  for (const size_t column : cell_columns_) append_cell(bytes, *batch.columns[column], row);
}

template <typename ColumnAt>
void RankRowCodec::read_into(std::string_view bytes, ColumnAt column_at) const {
  const std::vector<columnar::Field>& fields = schema_->fields;
  for (size_t i = 0; i < fields.size(); ++i) {
    const columnar::Type& type = fields[i].type;
    WEIR_ASSERT(!bytes.empty(), i);
    const size_t size = first_key_bytes(bytes, type);
    WEIR_ASSERT(size > 0 && size <= bytes.size(), i, size);
    if (!needs_cell(type.kind)) add_value_of_key(bytes.substr(0, size), type.kind, column_at(i));
    bytes.remove_prefix(size);
  }
  for (const size_t column : cell_columns_) take_cell(bytes, fields[column], column_at(column));
  WEIR_ASSERT(bytes.empty(), bytes.size());
}

void RankRowCodec::read(std::string_view bytes, columnar::BatchBuilder& into) const {
  read_into(bytes, [&](size_t column) -> ColumnBuilder& { return into.column(column); });
}

void RankRowCodec::read(std::string_view bytes, std::span<ColumnBuilder> into) const {
  read_into(bytes, [&](size_t column) -> ColumnBuilder& { return into[column]; });
}

void take_cell(std::string_view& cells, const columnar::Field& field, ColumnBuilder& into) {
  const std::string_view rest = columnar::skip_cells(cells, std::span(&field, 1));
  const auto is_read = read_cells(cells.substr(0, cells.size() - rest.size()), into);
  WEIR_ASSERT(is_read.has_value(), field.name);
  cells = rest;
}

void append_count(std::string& bytes, uint64_t count) {
  std::byte varint[kVarlongBytesMax];
  const std::byte* const end = put_unsigned_varint(varint, count);
  for (const std::byte* at = varint; at != end; ++at) bytes += static_cast<char>(*at);
}

uint64_t take_count(std::string_view& bytes) {
  const auto* const begin = reinterpret_cast<const std::byte*>(bytes.data());
  uint64_t count = 0;
  const std::byte* const end = get_unsigned_varint(begin, begin + bytes.size(), kVarlongBytesMax, count);
  WEIR_ASSERT(end != nullptr, bytes.size());
  bytes.remove_prefix(static_cast<size_t>(end - begin));
  return count;
}

void append_sized(std::string& bytes, std::string_view field) {
  append_count(bytes, field.size());
  bytes += field;
}

std::string_view take_sized(std::string_view& bytes) {
  const uint64_t size = take_count(bytes);
  WEIR_ASSERT(size <= bytes.size(), size, bytes.size());
  const std::string_view field = bytes.substr(0, size);
  bytes.remove_prefix(size);
  return field;
}

}  // namespace weir::streams
