#include "weir/streams/ops/rank/rank_row.h"

#include <algorithm>

#include "weir/base/endian.h"
#include "weir/base/varint.h"
#include "weir/columnar/row.h"
#include "weir/streams/stored_value.h"

namespace weir::streams {

using columnar::ColumnBuilder;
using columnar::TypeKind;

namespace {

constexpr char kRankNullKey = '\xFE';
constexpr int kRankZeroHead = 0x80;

size_t integer_key_bytes(std::string_view key) {
  const int head = static_cast<uint8_t>(key.front());
  return 1 + static_cast<size_t>(head >= kRankZeroHead ? head - kRankZeroHead : kRankZeroHead - 1 - head);
}

// The size of the key at the start of `key`.
size_t first_key_bytes(std::string_view key, const columnar::Type& type) {
  if (key.front() == kRankNullKey) return 1;
  switch (type.kind) {
    case TypeKind::kBoolean: return 1;
    case TypeKind::kFloat4:
    case TypeKind::kFloat8: return 1 + sizeof(double);
    case TypeKind::kNumeric: return key.find('\0', integer_key_bytes(key)) + 1;
    case TypeKind::kText:
    case TypeKind::kUuid:
    case TypeKind::kBytea:
    case TypeKind::kJsonb: return key.find('\0') + 1;
    case TypeKind::kArray: {
      size_t size = 1;
      while (key[size] != '\0') size += 1 + first_key_bytes(key.substr(size + 1), element_of(type));
      return size + 1;
    }
    default: return integer_key_bytes(key);
  }
}

// These decode the key at the start of `key`, and return its size.
template <typename Integer>
size_t read_integer_key(std::string_view key, ColumnBuilder& into) {
  const size_t size = integer_key_bytes(key);
  WEIR_ASSERT(size <= std::min(key.size(), 1 + sizeof(int64_t)), size, key.size());
  uint64_t value = static_cast<uint8_t>(key.front()) >= kRankZeroHead ? 0 : ~uint64_t{0};
  if (size > 1 && size <= sizeof value && key.size() > sizeof value) {
    const size_t bits = 8 * (size - 1);
    value = value << bits | load_be<uint64_t>(reinterpret_cast<const std::byte*>(key.data() + 1)) >> (64 - bits);
  } else {
    for (size_t i = 1; i < size; ++i) value = value << 8 | static_cast<uint8_t>(key[i]);
  }
  into.add(static_cast<Integer>(value));
  return size;
}

size_t read_text_key(std::string_view key, ColumnBuilder& into) {
  const size_t end = key.find('\0');
  WEIR_ASSERT(end != std::string_view::npos && end > 0, key.size());
  const std::string_view escaped = key.substr(1, end - 1);
  if (!escaped.contains('\1')) {
    into.add_text(escaped);
    return end + 1;
  }
  std::string text;
  for (size_t i = 0; i < escaped.size(); ++i) text += escaped[i] == '\1' ? static_cast<char>(escaped[++i] - 1) : escaped[i];
  into.add_text(text);
  return end + 1;
}

// Only skips the key of a type that needs a cell.
size_t read_first_key(std::string_view key, const columnar::Type& type, ColumnBuilder& into) {
  if (key.front() == kRankNullKey) {
    if (!needs_cell(type.kind)) into.add_null();
    return 1;
  }
  switch (type.kind) {
    case TypeKind::kBoolean: into.add(key.front() != 0); return 1;
    case TypeKind::kUuid:
    case TypeKind::kBytea:
    case TypeKind::kText: return read_text_key(key, into);
    case TypeKind::kSmallint: return read_integer_key<int16_t>(key, into);
    case TypeKind::kInteger:
    case TypeKind::kDate: return read_integer_key<int32_t>(key, into);
    case TypeKind::kBigint:
    case TypeKind::kTime:
    case TypeKind::kTimestamp:
    case TypeKind::kTimestamptz: return read_integer_key<int64_t>(key, into);
    default: return first_key_bytes(key, type);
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
    WEIR_ASSERT(!bytes.empty(), i);
    const size_t size = read_first_key(bytes, fields[i].type, column_at(i));
    WEIR_ASSERT(size > 0 && size <= bytes.size(), i, size);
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

size_t key_size_of_value(std::string_view key, const columnar::Type& type) { return first_key_bytes(key, type); }

void take_cell(std::string_view& cells, const columnar::Field& field, ColumnBuilder& into) {
  const std::string_view rest = columnar::skip_cells(cells, std::span(&field, 1));
  read_stored_cell(cells.substr(0, cells.size() - rest.size()), into);
  cells = rest;
}

std::pair<uint64_t, size_t> read_long_count(std::string_view bytes) {
  const auto* const begin = reinterpret_cast<const std::byte*>(bytes.data());
  uint64_t count = 0;
  const std::byte* const end = get_unsigned_varint(begin, begin + bytes.size(), kVarlongBytesMax, count);
  WEIR_ASSERT(end != nullptr, bytes.size());
  return {count, static_cast<size_t>(end - begin)};
}

}  // namespace weir::streams
