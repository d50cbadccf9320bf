// Turns the rows of a table into data files, one for each partition. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "weir/lake/parquet_file.h"

namespace weir::lake {

struct DataFile {
  std::optional<int32_t> day;  // since 1970-01-01, in UTC; nullopt for NULL, and without partitioning
  ParquetFile parquet;
};

// `partition_column` is a date, timestamp or timestamptz. Errors: those of write_parquet().
Result<std::vector<DataFile>> write_data_files(std::span<const FileColumn> columns, std::optional<size_t> partition_column,
                                               std::span<const columnar::Batch> batches);

// The first column in which `row` has a value that Iceberg cannot represent. The only such value is the time 24:00:00.
std::optional<size_t> unrepresentable_column(const columnar::Batch& batch, uint32_t row);
// Whether unrepresentable_column() can find anything.
bool may_be_unrepresentable(const columnar::Schema& schema);

}  // namespace weir::lake
