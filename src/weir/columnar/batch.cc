#include "weir/columnar/batch.h"

#include <algorithm>
#include <utility>

#include "weir/columnar/fixed_type.h"

namespace weir::columnar {

namespace {

ColumnPtr null_column(const Type& type, uint32_t rows) {
  Column column{.type = type, .rows = rows};
  column.valid.resize((rows + 63) / 64);
  if (rows % 64 != 0)
    column.valid.back() = ~uint64_t{0} << (rows % 64);  // as in ColumnBuilder, the bits beyond the last row are set
  column.fixed.resize(rows * fixed_width(type.kind));
  if (fixed_width(type.kind) == 0) column.ends.resize(rows);
  return std::make_shared<const Column>(std::move(column));
}

bool is_all_null(const Column& column) {
  if (column.valid.empty()) return false;
  const uint32_t words = column.rows / 64;
  if (!std::all_of(column.valid.begin(), column.valid.begin() + words, [](uint64_t word) { return word == 0; })) return false;
  return column.rows % 64 == 0 || (column.valid[words] << (64 - column.rows % 64)) == 0;
}

}  // namespace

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
  for (const size_t column : columns) omitted_[column] = null_column(columns_[column].type(), 0);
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

Batch pick(const Batch& batch, std::span<const uint32_t> rows) {
  Batch picked{.schema = batch.schema, .rows = static_cast<uint32_t>(rows.size())};
  picked.columns.reserve(batch.columns.size());
  for (const ColumnPtr& column : batch.columns) {
    if (is_all_null(*column)) {
      picked.columns.push_back(null_column(column->type, picked.rows));
      continue;
    }
    ColumnBuilder builder(column->type);
    builder.reserve(picked.rows);
    for (const uint32_t row : rows) builder.add_from(*column, row);
    picked.columns.push_back(builder.finish());
  }
  if (!batch.weights.empty()) {
    picked.weights.reserve(rows.size());
    for (const uint32_t row : rows) picked.weights.push_back(batch.weights[row]);
  }
  return picked;
}

}  // namespace weir::columnar
