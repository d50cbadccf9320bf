#include "weir/columnar/batch.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "weir/columnar/fixed_type.h"
#include "weir/columnar/jsonb_index.h"

namespace weir::columnar {

namespace {

bool is_all_null(const Column& column) {
  if (column.valid.empty()) return false;
  const uint32_t words = column.rows / 64;
  if (!std::all_of(column.valid.begin(), column.valid.begin() + words, [](uint64_t word) { return word == 0; })) return false;
  return column.rows % 64 == 0 || (column.valid[words] << (64 - column.rows % 64)) == 0;
}

std::vector<uint64_t> picked_validity(const Column& from, std::span<const uint32_t> rows) {
  if (from.valid.empty()) return {};
  std::vector<uint64_t> valid((rows.size() + 63) / 64);
  uint64_t any_null = 0;
  for (size_t word = 0; word < valid.size(); ++word) {
    const std::span<const uint32_t> part = rows.subspan(word * 64, std::min<size_t>(64, rows.size() - word * 64));
    uint64_t nulls = 0;
    for (size_t i = 0; i < part.size(); ++i) nulls |= (~from.valid[part[i] / 64] >> (part[i] % 64) & 1) << i;
    valid[word] = ~nulls;
    any_null |= nulls;
  }
  if (any_null == 0) valid.clear();
  return valid;
}

// Consecutive rows are copied together.
void pick_bytes(const Column& from, std::span<const uint32_t> rows, Column& into) {
  const auto begin_of = [&](uint32_t row) { return row == 0 ? 0 : from.ends[row - 1]; };
  into.ends.resize(rows.size());
  size_t bytes = 0;
  for (size_t i = 0; i < rows.size(); ++i) {
    bytes += from.ends[rows[i]] - begin_of(rows[i]);
    into.ends[i] = static_cast<uint32_t>(bytes);
  }
  WEIR_ASSERT(bytes <= UINT32_MAX, bytes);
  into.heap.reserve(bytes);
  for (size_t i = 0; i < rows.size(); ++i) {
    const uint32_t begin = begin_of(rows[i]);
    while (i + 1 < rows.size() && rows[i + 1] == rows[i] + 1) ++i;
    into.heap.append(from.heap.data() + begin, from.ends[rows[i]] - begin);
  }
}

}  // namespace

ColumnPtr null_column(const Type& type, uint32_t rows) {
  Column column{.type = type, .rows = rows};
  column.valid.resize((rows + 63) / 64);
  if (rows % 64 != 0)
    column.valid.back() = ~uint64_t{0} << (rows % 64);  // as in ColumnBuilder, the bits beyond the last row are set
  column.fixed.resize(rows * fixed_width(type.kind));
  if (fixed_width(type.kind) == 0) column.ends.resize(rows);
  return std::make_shared<const Column>(std::move(column));
}

std::optional<size_t> Schema::find(std::string_view name) const {
  const auto field = std::ranges::find(fields, name, &Field::name);
  if (field == fields.end()) return std::nullopt;
  return static_cast<size_t>(field - fields.begin());
}

BatchBuilder::BatchBuilder(SchemaPtr schema) : schema_(std::move(schema)) {
  columns_.reserve(schema_->fields.size());
  for (const Field& field : schema_->fields) columns_.emplace_back(field.type);
  for (size_t i = 0; i < columns_.size(); ++i) {
    if (fixed_width(columns_[i].type().kind) == 0) variable_width_.push_back(i);
  }
}

void BatchBuilder::omit(std::span<const size_t> columns) {
  WEIR_ASSERT(rows_ == 0, rows_);
  omitted_.resize(columns_.size());
  for (const size_t column : columns) {
    if (omitted_[column] == nullptr) omitted_[column] = null_column(columns_[column].type(), 0);
  }
  std::erase_if(variable_width_, [&](size_t column) { return omitted_[column] != nullptr; });
}

bool BatchBuilder::has_reached_byte_limit() const {
  return std::ranges::any_of(variable_width_, [&](size_t column) { return columns_[column].heap_bytes() >= kBatchTextBytesMax; });
}

void BatchBuilder::end_row(int64_t weight) {
  WEIR_ASSERT(weight != 0 && rows_ < kBatchRowsMax, weight, rows_);
  if (weight != 1 && !has_weights_) {
    weights_.assign(rows_, 1);
    has_weights_ = true;
  }
  if (has_weights_) weights_.push_back(weight);
  ++rows_;
}

void BatchBuilder::add_row(const Batch& from, uint32_t row, int64_t weight) {
  WEIR_ASSERT(from.columns.size() == columns_.size(), from.columns.size(), columns_.size());
  for (size_t i = 0; i < columns_.size(); ++i) columns_[i].add_from(*from.columns[i], row);
  end_row(weight);
}

void BatchBuilder::drop_unfinished_row() {
  for (ColumnBuilder& column : columns_) column.truncate(rows_);
}

Batch BatchBuilder::finish() {
  Batch batch{.schema = schema_, .weights = std::exchange(weights_, {}), .rows = std::exchange(rows_, 0)};
  has_weights_ = false;
  batch.columns.reserve(columns_.size());
  for (size_t i = 0; i < columns_.size(); ++i) {
    ColumnBuilder& column = columns_[i];
    if (has_omitted_columns() && omitted_[i] != nullptr) {
      WEIR_ASSERT(column.rows() == 0, i, column.rows());
      if (omitted_[i]->rows != batch.rows) omitted_[i] = null_column(column.type(), batch.rows);
      batch.columns.push_back(omitted_[i]);
      continue;
    }
    WEIR_ASSERT(column.rows() == batch.rows, column.rows(), batch.rows);
    batch.columns.push_back(column.finish());
  }
  return batch;
}

ColumnPtr pick(const Column& column, std::span<const uint32_t> rows) {
  const auto count = static_cast<uint32_t>(rows.size());
  if (is_all_null(column)) return null_column(column.type, count);
  uint32_t last = 0;
  for (const uint32_t row : rows) last = std::max(last, row);
  WEIR_ASSERT(rows.empty() || last < column.rows, last, column.rows);
  Column picked{.type = column.type, .rows = count, .valid = picked_validity(column, rows)};
  if (fixed_width(column.type.kind) == 0) {
    pick_bytes(column, rows, picked);
    if (column.jsonb_index != nullptr) picked.jsonb_index = column.jsonb_index->pick(rows);
  } else {
    with_fixed_type(column.type.kind, [&](auto zero) {
      constexpr size_t kWidth = sizeof(zero);
      picked.fixed.resize(rows.size() * kWidth);
      const std::byte* const from = column.fixed.data();
      std::byte* const into = picked.fixed.data();
      for (size_t i = 0; i < count; ++i) std::memcpy(into + i * kWidth, from + rows[i] * kWidth, kWidth);
    });
  }
  return std::make_shared<const Column>(std::move(picked));
}

Batch pick(const Batch& batch, std::span<const uint32_t> rows) {
  Batch picked{.schema = batch.schema, .rows = static_cast<uint32_t>(rows.size())};
  picked.columns.reserve(batch.columns.size());
  for (const ColumnPtr& column : batch.columns) picked.columns.push_back(pick(*column, rows));
  if (!batch.weights.empty()) {
    picked.weights.reserve(rows.size());
    for (const uint32_t row : rows) picked.weights.push_back(batch.weights[row]);
  }
  picked.origins = pick_origins(batch, rows);
  return picked;
}

std::vector<RowOrigin> pick_origins(const Batch& batch, std::span<const uint32_t> rows) {
  std::vector<RowOrigin> picked;
  if (batch.origins.empty()) return picked;
  picked.reserve(rows.size());
  for (const uint32_t row : rows) picked.push_back(batch.origin(row));
  return picked;
}

}  // namespace weir::columnar
