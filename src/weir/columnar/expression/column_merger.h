// Assembles one column from rows of several others, for CASE, COALESCE, GREATEST and LEAST.
#pragma once

#include <vector>

#include "weir/columnar/functions/function.h"
#include "weir/columnar/value_limit.h"

namespace weir::columnar {

// Return the selected rows in which `condition` is true, and those in which it is false or NULL, respectively.
std::vector<uint32_t> rows_where_true(const Column& condition, Selection selected);
std::vector<uint32_t> rows_where_not_true(const Column& condition, Selection selected);

class ColumnMerger {
 public:
  ColumnMerger(Type type, uint32_t rows) : type_(type), source_indexes_(rows) {}

  // Assigns `rows` to `source`, whose column must stay alive until finish(). A later assignment of a row overrides an earlier
  // one.
  void assign(const Operand& source, Selection rows);
  // Evaluates `expression` for `rows` and uses its values for those rows of the result.
  void assign(const Expression& expression, const Batch& batch, Selection rows, RowErrors& errors);
  // Returns the subset of `rows` that is NULL in the most recently assigned source.
  std::vector<uint32_t> null_rows(Selection rows) const;
  // Returns the merged column, in which unassigned rows are NULL. A value that exceeds the limits of value_limit.h is a row
  // error.
  Column finish(RowErrors& errors) const;

 private:
  template <typename T>
  void copy(Column& result) const;

  Type type_;
  std::vector<uint32_t> source_indexes_;  // for each row, the 1-based index of its source, or 0 for NULL
  std::vector<Operand> sources_;
  HeldValues held_;
  std::vector<ColumnPtr> evaluated_;
};

}  // namespace weir::columnar
