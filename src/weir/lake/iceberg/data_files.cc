#include "weir/lake/iceberg/data_files.h"

#include <utility>

#include <fmt/core.h>

#include "weir/base/sql_state.h"
#include "weir/columnar/array.h"
#include "weir/columnar/time/calendar.h"
#include "weir/columnar/time/infinity.h"

namespace weir::lake {
namespace {

using columnar::TypeKind;
using PartitionDay = std::optional<int32_t>;

PartitionDay partition_day(const columnar::Column& column, uint32_t row) {
  if (column.is_null(row)) return std::nullopt;
  if (column.type.kind == TypeKind::kDate) return column.get<int32_t>(row);
  return static_cast<int32_t>(columnar::detail::floor_days(column.get<int64_t>(row)));
}

bool is_date_or_time(TypeKind kind) {
  return kind == TypeKind::kDate || kind == TypeKind::kTime || kind == TypeKind::kTimestamp || kind == TypeKind::kTimestamptz;
}

bool is_unrepresentable_time(const columnar::Column& times, uint32_t row) {
  if (times.type.kind == TypeKind::kDate) return columnar::is_infinite_time(times.get<int32_t>(row));
  const auto time = times.get<int64_t>(row);
  return times.type.kind == TypeKind::kTime ? time == columnar::detail::kDayUs : columnar::is_infinite_time(time);
}

bool is_unrepresentable(const columnar::Column& column, uint32_t row) {
  if (column.is_null(row)) return false;
  if (column.type.kind != TypeKind::kArray) return is_unrepresentable_time(column, row);
  const columnar::ColumnPtr elements = columnar::elements_of(column.text(row), column.type.element);
  for (uint32_t element = 0; element < elements->rows; ++element)
    if (is_unrepresentable(*elements, element)) return true;
  return false;
}

}  // namespace

DataFileWriter::DataFileWriter(std::vector<FileColumn> columns, std::optional<size_t> partition_column)
    : columns_(std::move(columns)), partition_column_(partition_column) {}

Result<void> DataFileWriter::add(PartitionDay day, const columnar::Batch& batch) {
  return open_files_.try_emplace(day, columns_, zstd_).first->second.add(batch);
}

size_t DataFileWriter::memory_bytes() const {
  size_t bytes = 0;
  for (const auto& [day, writer] : open_files_) bytes += writer.memory_bytes();
  return bytes;
}

Result<std::vector<DataFile>> DataFileWriter::write(std::span<const columnar::Batch> batches, size_t bytes_max) {
  for (const columnar::Batch& batch : batches) {
    if (!partition_column_) {
      WEIR_CHECK(add(std::nullopt, batch));
      continue;
    }
    std::map<PartitionDay, std::vector<uint32_t>> rows_by_day;
    for (uint32_t row = 0; row < batch.rows; ++row)
      rows_by_day[partition_day(*batch.columns[*partition_column_], row)].push_back(row);
    for (const auto& [day, rows] : rows_by_day)
      WEIR_CHECK(add(day, rows.size() == batch.rows ? batch : columnar::pick(batch, rows)));
  }
  std::vector<DataFile> files;
  if (memory_bytes() < bytes_max) return files;
  for (auto& [day, writer] : open_files_) {
    WEIR_TRY(ParquetFile file, writer.finish());
    files.push_back({day, std::move(file)});
  }
  open_files_.clear();
  return files;
}

std::map<uint32_t, Error> unrepresentable_rows(const columnar::Batch& batch, std::span<const FileColumn> columns) {
  std::map<uint32_t, Error> rows;
  for (size_t i = 0; i < batch.columns.size(); ++i) {
    const columnar::Column& values = *batch.columns[i];
    const FileColumn& column = columns[i];
    for (uint32_t row = 0; column.type.is_required && row < batch.rows; ++row) {
      if (values.is_null(row))
        rows.emplace(row, Error(SqlState::kNotNullViolation, fmt::format("required column \"{}\" is NULL", column.name)));
    }
    if (!is_date_or_time(column.type.kind)) continue;
    const char* const value = column.type.kind == TypeKind::kTime ? "time 24:00:00" : "infinite value";
    for (uint32_t row = 0; row < batch.rows; ++row) {
      if (!is_unrepresentable(values, row)) continue;
      rows.emplace(row, Error(SqlState::kDatetimeFieldOverflow,
                              fmt::format("Iceberg cannot store the {} of column \"{}\"", value, column.name)));
    }
  }
  return rows;
}

}  // namespace weir::lake
