#include "weir/streams/source/computed_columns.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include "weir/streams/source/source_fields.h"

namespace weir::streams {

namespace {

void compute_source_column(const columnar::Expression& expression, size_t column, SourceBatch& batch) {
  columnar::RowErrors errors;
  columnar::ColumnPtr values = expression.evaluate(batch.rows, nullptr, errors);
  std::map<uint32_t, std::string> reasons;  // the first of each row
  if (!batch.bad_fields.empty()) {
    std::vector<size_t> read;
    expression.collect_columns(read);
    for (const SourceBatch::BadField& field : batch.bad_fields) {
      if (std::ranges::find(read, field.column) != read.end()) reasons.try_emplace(field.row, field.reason);
    }
  }
  for (const columnar::RowError& error : errors)
    reasons.try_emplace(error.row, fmt::format("column {}: {}", batch.rows.schema->fields[column].name, error.reason));
  if (!reasons.empty()) {
    columnar::ColumnBuilder valid(values->type);
    for (uint32_t row = 0; row < values->rows; ++row) reasons.contains(row) ? valid.add_null() : valid.add_from(*values, row);
    values = valid.finish();
  }
  for (auto& [row, reason] : reasons) batch.bad_fields.push_back({row, column, std::move(reason)});
  batch.rows.columns[column] = std::move(values);
}

}  // namespace

void compute_columns(const SourceDefinition& source, std::span<const size_t> columns, SourceBatch& batch) {
  if (source.fields == nullptr || batch.rows.rows == 0) return;
  for (const size_t column : columns) {
    if (column < source.declared && source.fields->computed[column] != nullptr)
      compute_source_column(*source.fields->computed[column], column, batch);
  }
}

}  // namespace weir::streams
