// Decodes some columns of many stored rows (columnar/row.h), one column at a time. Any number of threads may use it.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "weir/columnar/batch.h"

namespace weir::streams {

class RowBatchDecoder {
 public:
  explicit RowBatchDecoder(columnar::SchemaPtr schema);

  // `rows` are valid, and are overwritten. `columns` are ascending, or nullopt for all; the others are NULL in the result.
  columnar::Batch decode(std::span<std::string_view> rows, const std::optional<std::vector<size_t>>& columns) const;
  // Appends `row` with NULL in all columns but `columns`, which are ascending.
  void append_columns(std::string& bytes, std::string_view row, std::span<const size_t> columns) const;

 private:
  columnar::SchemaPtr schema_;
  std::vector<columnar::ColumnPtr> single_nulls_;  // for each column
};

}  // namespace weir::streams
