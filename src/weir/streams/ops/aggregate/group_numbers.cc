#include "weir/streams/ops/aggregate/group_numbers.h"

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstring>
#include <functional>

#include "weir/columnar/row.h"

namespace weir::streams {

using columnar::Column;
using columnar::ColumnPtr;
using columnar::TypeKind;

namespace {

// clear() frees its memory after an epoch with more groups than this.
constexpr size_t kRetainedGroupsMax = 100'000;

uint64_t spread(uint64_t value) {
  value *= 0x9e3779b97f4a7c15;
  return value ^ value >> 32;
}

constexpr size_t kWordColumnsMax = 64;

// Most keys have a few words, for which a vectorized loop is slower.
bool has_same_key_words(const uint64_t* a, const uint64_t* b, size_t width) {
  for (size_t word = 0; word < width; ++word) {
    if (a[word] != b[word]) return false;
  }
  return true;
}

bool has_key_word(const ColumnPtr& column) {
  const TypeKind kind = column->type.kind;
  return is_integer(kind) || kind == TypeKind::kBoolean || kind == TypeKind::kText || kind == TypeKind::kDate ||
         kind == TypeKind::kTimestamp || kind == TypeKind::kTimestamptz || kind == TypeKind::kTime || kind == TypeKind::kUuid ||
         kind == TypeKind::kBytea;
}

uint64_t word_of_text(std::string_view text) {
  uint64_t word = 0;
  uint64_t hash = text.size();
  if (text.size() < sizeof word) {
    for (const char byte : text) word = word << 8 | static_cast<uint8_t>(byte);
    return word ^ hash << 56;
  }
  for (size_t at = 0; at + sizeof word < text.size(); at += sizeof word) {
    std::memcpy(&word, text.data() + at, sizeof word);
    hash = spread(hash ^ word);
  }
  std::memcpy(&word, text.data() + text.size() - sizeof word, sizeof word);
  return spread(hash ^ word);
}

// Writes the word of each of `rows`, `stride` words apart.
void write_key_words(const Column& column, std::span<const uint32_t> rows, uint64_t* into, size_t stride) {
  const auto write = [&](auto word_of) {
    for (size_t i = 0; i < rows.size(); ++i) into[i * stride] = word_of(rows[i]);
  };
  switch (fixed_width(column.type.kind)) {
    case 0: return write([&](uint32_t row) { return word_of_text(column.text(row)); });
    case 1: return write([&](uint32_t row) { return column.get<uint8_t>(row); });
    case 2: return write([&](uint32_t row) { return column.get<uint16_t>(row); });
    case 4: return write([&](uint32_t row) { return column.get<uint32_t>(row); });
    default: return write([&](uint32_t row) { return column.get<uint64_t>(row); });
  }
}

}  // namespace

void GroupNumbers::clear() {
  if (hashes_.size() > kRetainedGroupsMax) {
    *this = {};
    return;
  }
  slots_.clear();
  hashes_.clear();
  values_.clear();
  null_number_.reset();
  group_words_.clear();
  group_texts_.clear();
  keys_.clear();
}

void GroupNumbers::reserve_slots(size_t groups) {
  if (2 * groups <= slots_.size()) return;
  slots_.assign(std::bit_ceil(2 * groups), 0);
  const size_t mask = slots_.size() - 1;
  for (uint32_t number = 0; number < hashes_.size(); ++number) {
    size_t i = hashes_[number] & mask;
    while (slots_[i] != 0) i = (i + 1) & mask;
    slots_[i] = number + 1;
  }
}

template <typename IsSame>
uint32_t GroupNumbers::find(uint64_t hash, IsSame is_same) const {
  const size_t mask = slots_.size() - 1;
  for (size_t i = hash & mask; slots_[i] != 0; i = (i + 1) & mask) {
    if (is_same(slots_[i] - 1)) return slots_[i] - 1;
  }
  return static_cast<uint32_t>(hashes_.size());
}

void GroupNumbers::add(uint64_t hash, uint32_t row) {
  const size_t mask = slots_.size() - 1;
  size_t i = hash & mask;
  while (slots_[i] != 0) i = (i + 1) & mask;
  hashes_.push_back(hash);
  slots_[i] = static_cast<uint32_t>(hashes_.size());
  first_rows_.push_back(row);
}

template <typename T>
void GroupNumbers::assign_integers(const Column& column, std::span<const uint32_t> rows) {
  for (const uint32_t row : rows) {
    const bool is_null = column.is_null(row);
    const int64_t value = column.get<T>(row);  // 0 when it is NULL
    const uint64_t hash = spread(static_cast<uint64_t>(value) + (is_null ? 1 : 0));
    const uint32_t number =
        find(hash, [&](uint32_t other) { return values_[other] == value && (null_number_ == other) == is_null; });
    numbers_.push_back(number);
    if (number < hashes_.size()) continue;
    add(hash, row);
    values_.push_back(value);
    if (is_null) null_number_ = number;
    append_key(keys_.next(), column, row);
    keys_.keep();
  }
}

void GroupNumbers::assign_words(std::span<const ColumnPtr> columns, std::span<const uint32_t> rows) {
  if (rows.empty()) return;
  const size_t width = columns.size() + 1;
  std::vector<const Column*> texts;
  row_words_.assign(rows.size() * width, 0);
  for (size_t index = 0; index < columns.size(); ++index) {
    const Column& column = *columns[index];
    if (is_variable_width(column.type.kind)) texts.push_back(&column);
    write_key_words(column, rows, &row_words_[index], width);
    for (size_t i = 0; !column.valid.empty() && i < rows.size(); ++i) {
      if (!column.is_null(rows[i])) continue;
      row_words_[i * width + index] = 0;
      row_words_[i * width + columns.size()] |= uint64_t{1} << index;
    }
  }
  std::vector<uint64_t> hashes(rows.size());
  for (size_t word = 0; word < width; ++word) {
    for (size_t i = 0; i < rows.size(); ++i) hashes[i] = spread(hashes[i] ^ row_words_[i * width + word]);
  }
  for (size_t i = 0; i < rows.size(); ++i) {
    constexpr size_t kSlotsAhead = 8;
    __builtin_prefetch(&slots_[hashes[std::min(i + kSlotsAhead, rows.size() - 1)] & (slots_.size() - 1)]);
    const uint32_t row = rows[i];
    const uint64_t* const words = &row_words_[i * width];
    const uint64_t hash = hashes[i];
    const uint32_t number = find(hash, [&](uint32_t other) {
      if (!has_same_key_words(words, &group_words_[other * width], width)) return false;
      for (size_t text = 0; text < texts.size(); ++text) {
        if (group_texts_[other * texts.size() + text] != texts[text]->text(row) && !texts[text]->is_null(row)) return false;
      }
      return true;
    });
    numbers_.push_back(number);
    if (number < hashes_.size()) continue;
    add(hash, row);
    group_words_.insert(group_words_.end(), words, words + width);
    for (const Column* column : texts) group_texts_.add(column->text(row));
    for (const ColumnPtr& column : columns) append_key(keys_.next(), *column, row);
    keys_.keep();
  }
}

void GroupNumbers::assign_any(std::span<const ColumnPtr> columns, std::span<const uint32_t> rows) {
  for (const uint32_t row : rows) {
    for (const ColumnPtr& column : columns) append_key(keys_.next(), *column, row);
    const std::string_view key = keys_.pending();
    const uint64_t hash = std::hash<std::string_view>()(key);
    const uint32_t number = find(hash, [&](uint32_t other) { return hashes_[other] == hash && keys_[other] == key; });
    numbers_.push_back(number);
    if (number < hashes_.size()) {
      keys_.drop();
    } else {
      keys_.keep();
      add(hash, row);
    }
  }
}

void GroupNumbers::assign(std::span<const ColumnPtr> columns, std::span<const uint32_t> rows) {
  const size_t known = hashes_.size();
  reserve_slots(known + rows.size());
  numbers_.clear();
  first_rows_.clear();
  if (columns.empty() && !rows.empty()) {
    assign_any(columns, rows.first(1));
    numbers_.assign(rows.size(), 0);
  } else {
    assign_keyed(columns, rows);
  }
  new_keys_.clear();
  for (size_t number = known; number < hashes_.size(); ++number) new_keys_.push_back(keys_[number]);
}

void GroupNumbers::assign_keyed(std::span<const ColumnPtr> columns, std::span<const uint32_t> rows) {
  switch (columns.size() == 1 ? columns[0]->type.kind : TypeKind::kUnknown) {
    case TypeKind::kSmallint: assign_integers<int16_t>(*columns[0], rows); break;
    case TypeKind::kInteger:
    case TypeKind::kDate: assign_integers<int32_t>(*columns[0], rows); break;
    case TypeKind::kBigint:
    case TypeKind::kTime:
    case TypeKind::kTimestamp:
    case TypeKind::kTimestamptz: assign_integers<int64_t>(*columns[0], rows); break;
    default:
      if (columns.size() <= kWordColumnsMax && std::ranges::all_of(columns, has_key_word)) return assign_words(columns, rows);
      assign_any(columns, rows);
  }
}

}  // namespace weir::streams
