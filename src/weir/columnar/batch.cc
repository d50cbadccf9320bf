#include "weir/columnar/batch.h"

#include <algorithm>
#include <utility>

#include "weir/columnar/fixed_type.h"

namespace weir::columnar {

std::optional<size_t> Schema::find(std::string_view name) const {
  const auto field = std::ranges::find(fields, name, &Field::name);
  if (field == fields.end()) return std::nullopt;
  return static_cast<size_t>(field - fields.begin());
}

BatchBuilder::BatchBuilder(SchemaPtr schema) : schema_(std::move(schema)) {
  columns_.reserve(schema_->fields.size());
  for (const Field& field : schema_->fields) columns_.emplace_back(field.type);
}

bool BatchBuilder::has_reached_byte_limit() const {
  return std::ranges::any_of(columns_, [](const ColumnBuilder& column) { return column.heap_bytes() >= kBatchTextBytesMax; });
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
  for (ColumnBuilder& column : columns_) {
    WEIR_ASSERT(column.rows() == batch.rows, column.rows(), batch.rows);
    batch.columns.push_back(column.finish());
  }
  return batch;
}

Batch pick(const Batch& batch, std::span<const uint32_t> rows) {
  Batch picked{.schema = batch.schema, .rows = static_cast<uint32_t>(rows.size())};
  picked.columns.reserve(batch.columns.size());
  for (const ColumnPtr& column : batch.columns) {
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
