// Turns the rows of a table into data files, one for each partition. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "weir/lake/parquet/parquet_file.h"

namespace weir::lake {

struct DataFile {
  std::optional<int32_t> day;  // since 1970-01-01, in UTC; nullopt for NULL, and without partitioning
  ParquetFile parquet;
};

// Has one open file for each partition. Errors: those of ParquetWriter.
class DataFileWriter {
 public:
  // `partition_column` is a date, timestamp or timestamptz.
  DataFileWriter(std::vector<FileColumn> columns, std::optional<size_t> partition_column);
  DataFileWriter(const DataFileWriter&) = delete;
  DataFileWriter& operator=(const DataFileWriter&) = delete;

  const std::vector<FileColumn>& columns() const { return columns_; }
  size_t memory_bytes() const;
  // Adds `batches`. Completes and returns all files if they then take `bytes_max` of memory or more.
  Result<std::vector<DataFile>> write(std::span<const columnar::Batch> batches, size_t bytes_max);

 private:
  Result<void> add(std::optional<int32_t> day, const columnar::Batch& batch);

  std::vector<FileColumn> columns_;
  std::optional<size_t> partition_column_;
  codec::Zstd zstd_;
  std::map<std::optional<int32_t>, ParquetWriter> open_files_;
};

// The rows of `batch` that `columns` cannot store, with the reasons: the time 24:00:00, an infinite date or timestamp, and NULL
// in a required column.
std::map<uint32_t, Error> unrepresentable_rows(const columnar::Batch& batch, std::span<const FileColumn> columns);

}  // namespace weir::lake
