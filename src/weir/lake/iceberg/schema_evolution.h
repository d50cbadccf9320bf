// Matches the columns of a writer with those of a table, and changes the table's schema as far as Iceberg allows. Pure.
#pragma once

#include <cstdint>
#include <vector>

#include "weir/lake/iceberg/table_metadata.h"
#include "weir/lake/parquet/parquet_file.h"

namespace weir::lake {

enum class SchemaChange : uint8_t {
  kNone,     // a missing column is an error
  kExtend,   // missing columns are added
  kReplace,  // the columns that the writer lacks, or has with an incompatible type, are dropped too
};

// Columns are matched by name, ignoring case unless there is an exact match, and widened if necessary. Returns the columns of
// the data files, with the table's names.
// Errors: kDatatypeMismatch; kUndefinedColumn; kAmbiguousColumn; kNotNullViolation if the writer lacks a required column.
Result<std::vector<FileColumn>> evolve_schema(TableMetadata& metadata, const columnar::Schema& writer, SchemaChange change);

}  // namespace weir::lake
