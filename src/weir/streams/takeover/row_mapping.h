// Computes the rows of an edited plan from those that the previous plan has stored. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "weir/streams/operator.h"
#include "weir/streams/plan.h"

namespace weir::streams {

// For each new column, the old column that it continues.
using ColumnOrigins = std::vector<std::optional<size_t>>;

// All expressions read `from`.
struct RowMapping {
  // A column without an origin of its type is NULL.
  static RowMapping of(SchemaPtr from, SchemaPtr to, const ColumnOrigins& origins);

  // Whether every row keeps its encoding.
  bool is_identity() const;
  // Omits the rows that do not meet a condition, and reports those that cannot be computed.
  void apply(const Batch& rows, Output& out) const;
  // These keep every row. A value that cannot be computed is NULL.
  Batch project(const Batch& rows) const;
  Result<std::string> project(std::string_view row) const;

  SchemaPtr from;
  SchemaPtr to;
  std::vector<ExpressionPtr> columns = {};
  std::vector<ExpressionPtr> conditions = {};
  std::vector<ExpressionPtr> checks = {};  // new expressions that can fail; only their errors count
};

ExpressionPtr stored_column(const columnar::Schema& schema, size_t column);

}  // namespace weir::streams
