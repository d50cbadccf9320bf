// Encodes rows as a Parquet file with one row group, with the field IDs and logical types that Iceberg requires. Pure.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "weir/lake/parquet_column.h"

namespace weir::lake {

struct FileColumn {
  std::string name;
  ColumnType type;
  int64_t id = 0;  // the elements of a list have the next ID
};

struct ParquetFile {
  std::string content;
  int64_t rows = 0;
  std::vector<ColumnChunk> chunks;  // one for each column
};

// `batches` have one column for each of `columns`, and at least one row. Their weights are ignored. Errors: those of
// write_column_chunk().
Result<ParquetFile> write_parquet(std::span<const FileColumn> columns, std::span<const columnar::Batch> batches);

}  // namespace weir::lake
