// A batch of rows in columnar form: the unit of data that flows between operators. Each row has a weight: +1 is an insertion, -1
// a retraction.
//
// Invariants:
// - Every column has `rows` rows, at most kBatchRowsMax.
// - `weights` is empty (all weights are 1) or has `rows` entries, none of them 0.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "weir/columnar/column.h"

namespace weir::columnar {

inline constexpr uint32_t kBatchRowsMax = 2048;
// A batch is also full when the strings of one column reach this size, so that large rows cannot add up to gigabytes.
inline constexpr size_t kBatchTextBytesMax = size_t{64} << 20;

struct Field {
  std::string name;
  Type type;
  friend bool operator==(const Field&, const Field&) = default;
};

struct Schema {
  std::vector<Field> fields;

  std::optional<size_t> find(std::string_view name) const;
  friend bool operator==(const Schema&, const Schema&) = default;
};
using SchemaPtr = std::shared_ptr<const Schema>;

// Opaque bytes that say where a row came from; null if that is unknown.
using RowOrigin = std::shared_ptr<const std::string>;

struct Batch {
  SchemaPtr schema;
  std::vector<ColumnPtr> columns;
  std::vector<int64_t> weights;
  uint32_t rows = 0;
  std::vector<RowOrigin> origins = {};  // one for each row, or empty

  RowOrigin origin(uint32_t row) const { return origins.size() == rows ? origins[row] : nullptr; }
  int64_t weight(uint32_t row) const { return weights.empty() ? 1 : weights[row]; }
};

class BatchBuilder {
 public:
  explicit BatchBuilder(SchemaPtr schema);

  const SchemaPtr& schema() const { return schema_; }
  uint32_t rows() const { return rows_; }
  bool is_full() const { return rows_ >= kBatchRowsMax || has_reached_byte_limit(); }
  // Makes these columns NULL in every row of this and all later batches. No values may be added to them. Requires an empty
  // builder.
  void omit(std::span<const size_t> columns);
  bool has_omitted_columns() const { return !omitted_.empty(); }
  // Add one value to each column that is not omitted, then end the row.
  ColumnBuilder& column(size_t index) { return columns_[index]; }
  void end_row(int64_t weight = 1);
  void add_row(const Batch& from, uint32_t row, int64_t weight);
  // Discards the values added since the last end_row().
  void drop_unfinished_row();
  // Returns the batch and resets the builder.
  Batch finish();

 private:
  bool has_reached_byte_limit() const;

  SchemaPtr schema_;
  std::vector<ColumnBuilder> columns_;
  std::vector<size_t> variable_width_;  // the columns that count toward kBatchTextBytesMax
  std::vector<ColumnPtr> omitted_;      // empty, or for each omitted column its latest NULLs, which batches of equal size share
  std::vector<int64_t> weights_;
  bool has_weights_ = false;  // a weight other than 1 was given
  uint32_t rows_ = 0;
};

// Returns a batch of the rows of `batch` with the given indexes, in that order.
Batch pick(const Batch& batch, std::span<const uint32_t> rows);
ColumnPtr pick(const Column& column, std::span<const uint32_t> rows);
std::vector<RowOrigin> pick_origins(const Batch& batch, std::span<const uint32_t> rows);
// Returns a column of `rows` NULLs.
ColumnPtr null_column(const Type& type, uint32_t rows);

}  // namespace weir::columnar
