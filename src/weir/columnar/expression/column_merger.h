// A column put together row by row from several: what CASE, COALESCE and their like return.
#pragma once

#include <vector>

#include "weir/columnar/functions/function.h"
#include "weir/columnar/value_limit.h"

namespace weir::columnar {

// The selected rows where a boolean column is true; where it is not: false or NULL.
std::vector<uint32_t> rows_where_true(const Column& condition, Selection selected);
std::vector<uint32_t> rows_where_not_true(const Column& condition, Selection selected);

class ColumnMerger {
 public:
  ColumnMerger(Type type, uint32_t rows) : type_(type), from_(rows) {}

  // `rows` take their values from `source`, whose column stays where it is until finish. A row that is taken again changes hands.
  void take(const Operand& source, Selection rows);
  // Evaluates `expression` for `rows`, which take its values.
  void take(const Expression& expression, const Batch& batch, Selection rows, RowErrors& errors);
  // Those of `rows` to which the last source gave NULL.
  std::vector<uint32_t> null_rows(Selection rows) const;
  // Rows that were not taken are NULL. Errors: those of value_limit.h.
  Column finish(RowErrors& errors) const;

 private:
  template <typename T>
  void copy(Column& result) const;

  Type type_;
  std::vector<uint32_t> from_;  // 0: NULL; else the number of the source, from 1
  std::vector<Operand> sources_;
  HeldValues held_;
  std::vector<ColumnPtr> evaluated_;
};

}  // namespace weir::columnar
