// Converts the changes of a relation to the rows of an append-only table, which has two more columns: `_op` is upsert, insert,
// delete or truncate, and `_seq` is the number of the row in the table, from 1. Pure.
#pragma once

#include <cstdint>

#include "weir/base/error.h"
#include "weir/columnar/batch.h"

namespace weir::connect {

// Errors: kDuplicateColumn if `schema` has one of the two columns.
Result<columnar::Schema> changelog_schema(const columnar::Schema& schema);

// The row that voids all rows before it. `rows_before` is the size of the table.
columnar::Batch changelog_truncation(const columnar::SchemaPtr& changelog, int64_t rows_before);

// Yields one row for each copy that a batch of changes adds or removes, in batches of bounded size.
class ChangelogRows {
 public:
  // `changes` outlives this object.
  ChangelogRows(columnar::SchemaPtr changelog, const columnar::Batch& changes, bool has_key);

  bool is_done() const { return row_ == changes_.rows; }
  columnar::Batch next(int64_t rows_before);

 private:
  columnar::SchemaPtr changelog_;
  const columnar::Batch& changes_;
  bool has_key_;
  uint32_t row_ = 0;
  int64_t copies_ = 0;  // of row_ that were yielded
};

}  // namespace weir::connect
