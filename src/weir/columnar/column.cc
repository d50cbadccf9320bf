#include "weir/columnar/column.h"

#include <algorithm>
#include <concepts>
#include <utility>

#include "weir/columnar/fixed_type.h"
#include "weir/columnar/jsonb_index.h"

namespace weir::columnar {

namespace {

constexpr uint32_t kFirstRows = 16;

}  // namespace

Value Column::value(uint32_t row) const {
  WEIR_ASSERT(row < rows, row, rows);
  if (is_null(row)) return {type, {}};
  if (fixed_width(type.kind) == 0) return {type, std::string(text(row))};
  return {type, with_fixed_type(type.kind, [&](auto zero) -> decltype(Value::datum) {
            using T = decltype(zero);
            if constexpr (std::integral<T> && !std::same_as<T, bool>)
              return int64_t{get<T>(row)};
            else
              return get<T>(row);
          })};
}

size_t Column::index_bytes() const { return jsonb_index == nullptr ? 0 : jsonb_index->memory_bytes(); }

JsonbIndex& ColumnBuilder::jsonb_index() {
  if (jsonb_index_ == nullptr) jsonb_index_ = std::make_shared<JsonbIndex>();
  return *jsonb_index_;
}

void ColumnBuilder::reserve(uint32_t rows, size_t heap_bytes) {
  if (width_ == 0) {
    column_.ends.reserve(rows);
    if (heap_bytes > column_.heap.capacity()) column_.heap.reserve(heap_bytes);
  } else if (column_.fixed.size() < rows * width_) {
    column_.fixed.resize(rows * width_);
  }
}

void ColumnBuilder::grow() { column_.fixed.resize(std::max(column_.fixed.size() * 2, kFirstRows * width_)); }

// Extends the validity bitmap to cover the next row, with all new bits set.
void ColumnBuilder::grow_validity_bitmap() {
  const size_t words = column_.rows / 64 + 1;
  if (column_.valid.size() < words) column_.valid.resize(words, ~uint64_t{0});
}

void ColumnBuilder::add_from(const Column& from, uint32_t row) {
  WEIR_ASSERT(row < from.rows && from.type.kind == type().kind, row, from.rows, name_of(from.type), name_of(type()));
  if (from.is_null(row)) return add_null();
  if (width_ == 0) return add_text(from.text(row));
  with_fixed_type(type().kind, [&](auto zero) { add(from.get<decltype(zero)>(row)); });
}

void ColumnBuilder::add_value(const Value& value) {
  if (value.is_null()) return add_null();
  if (width_ == 0) return add_text(std::get<std::string>(value.datum));
  with_fixed_type(type().kind, [&](auto zero) {
    using T = decltype(zero);
    if constexpr (std::integral<T> && !std::same_as<T, bool>) {
      const int64_t wide = std::get<int64_t>(value.datum);
      WEIR_ASSERT(std::in_range<T>(wide), wide, name_of(type()));
      add(static_cast<T>(wide));
    } else {
      add(std::get<T>(value.datum));
    }
  });
}

void ColumnBuilder::truncate(uint32_t rows) {
  if (rows >= column_.rows) return;
  if (column_.valid.size() > rows / 64) {
    column_.valid.resize(rows / 64 + 1);
    column_.valid.back() |= ~uint64_t{0} << (rows % 64);
  }
  const size_t before = std::exchange(column_.rows, rows) * width_;
  if (width_ != 0) {
    std::memset(column_.fixed.data() + rows * width_, 0, before - rows * width_);
    return;
  }
  if (jsonb_index_ != nullptr) jsonb_index_->truncate(rows);
  column_.ends.resize(rows);
  column_.heap.resize(rows == 0 ? 0 : column_.ends.back());
}

ColumnPtr ColumnBuilder::finish() {
  column_.fixed.resize(column_.rows * width_);
  if (!column_.valid.empty()) column_.valid.resize((column_.rows + 63) / 64, ~uint64_t{0});
  column_.jsonb_index = std::move(jsonb_index_);
  const Type kept = type();
  return std::make_shared<const Column>(std::exchange(column_, Column{.type = kept}));
}

}  // namespace weir::columnar
