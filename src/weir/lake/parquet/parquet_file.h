// Encodes rows as a Parquet file with one row group, with the field IDs and logical types that Iceberg requires. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "weir/lake/parquet/parquet_column.h"

namespace weir::lake {

struct FileColumn {
  std::string name;
  ColumnType type;
  int64_t id = 0;
  int64_t element_id = 0;  // of a list
};

struct ParquetFile {
  std::string content;
  int64_t rows = 0;
  std::vector<ColumnChunk> chunks;  // one for each column
};

// Errors: those of ColumnEncoder.
class ParquetWriter {
 public:
  // Both outlive the writer.
  ParquetWriter(std::span<const FileColumn> columns, codec::Zstd& zstd);

  // The weights are ignored.
  Result<void> add(const columnar::Batch& batch);
  size_t memory_bytes() const;
  // Call it once, after at least one row.
  Result<ParquetFile> finish();

 private:
  std::span<const FileColumn> columns_;
  std::vector<std::unique_ptr<ColumnEncoder>> encoders_;
  int64_t rows_ = 0;
};

}  // namespace weir::lake
