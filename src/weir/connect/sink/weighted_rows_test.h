// Builds and prints the batches that a sink receives, for tests.
#pragma once

#include <string>
#include <vector>

#include <fmt/core.h>

#include "weir/columnar/batch.h"
#include "weir/columnar/value.h"

namespace weir::connect {

struct WeightedRow {
  int64_t weight;
  int64_t id;
  const char* note;  // null for NULL
};

inline columnar::Batch weighted_batch(const std::vector<WeightedRow>& rows) {
  const columnar::Schema schema{{{"id", {columnar::TypeKind::kBigint}}, {"note", {columnar::TypeKind::kText}}}};
  columnar::BatchBuilder builder(std::make_shared<const columnar::Schema>(schema));
  for (const WeightedRow& row : rows) {
    builder.column(0).add(row.id);
    row.note != nullptr ? builder.column(1).add_text(row.note) : builder.column(1).add_null();
    builder.end_row(row.weight);
  }
  return builder.finish();
}

// The weight and the values of each row: "+1 7 a;-2 8 NULL;".
inline std::string weighted_text(const columnar::Batch& batch) {
  std::string text;
  for (uint32_t row = 0; row < batch.rows; ++row) {
    text += fmt::format("{:+}", batch.weight(row));
    for (const columnar::ColumnPtr& column : batch.columns)
      text.append(" ").append(column->value(row).is_null() ? "NULL" : columnar::text_of(column->value(row)));
    text += ';';
  }
  return text;
}

}  // namespace weir::connect
